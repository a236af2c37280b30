"""The table of values in each chart's README.md, made of the comments in its values.yaml."""

import functools
import json
import re

import yaml

from charts import CHARTS, FOLDER

HEADING = "## Values\n"


def rows(text):
    """Key, default and meaning of each value that has a comment; raises where one has none."""
    values, comment, path, told = yaml.safe_load(text), [], [], None
    for line in text.splitlines():
        if not line:
            comment = []
        elif match := re.match(r"( *)# (.*)", line):
            comment.append(match[2])
        elif match := re.match(r"( *)([A-Za-z0-9]+):(.*)", line):
            depth = len(match[1]) // 2
            path = path[:depth] + [match[2]]
            if told and path[: len(told)] == told:
                continue
            if comment:
                told, value = list(path), functools.reduce(dict.__getitem__, path, values)
                yield ".".join(path), json.dumps(value, ensure_ascii=False), " ".join(comment)
            elif match[3]:
                raise ValueError(f"{'.'.join(path)} has no comment")
            comment = []


def table(chart):
    lines = [f"| `{key}` | `{value}` | {meaning} |" for key, value, meaning in
             rows((FOLDER / chart / "values.yaml").read_text())]
    return "\n".join(["", "| Value | Default | Description |", "|---|---|---|", *lines, ""])


def faults(write):
    for chart in CHARTS:
        file = FOLDER / chart / "README.md"
        text, _, found = file.read_text().partition(HEADING)
        if write:
            found = table(chart)
            file.write_text(text + HEADING + found)
        if found != table(chart):
            yield f"{file.name} of {chart} is not what values.yaml says: `tests/system/chart/run --write` copies it"
