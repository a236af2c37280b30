"""The commands that pods run, and that guides and notes tell people to run, understood by the binaries themselves."""

import re
import shlex
import subprocess

from charts import ROOT
from pods import containers, pods

GUIDES = ("docs/administer/kubernetes.md", "docs/alerts.md")

# A command in a line of its own, in backticks, or behind `kubectl exec … --`.
TOLD = re.compile(r"(?:^ *|`|-- /)(wm|wardmesh|wardmesh-sensor) ([a-z](?:'[^'\n]*'|[^`'\n|;>])*)", re.MULTILINE)

# What stands for ids.
MEANT = {"FINDING": "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX", "SENSOR": "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f"}


def of_pods(case):
    """What each container of a case runs, as words; the image's entry point where it names no command."""
    for thing in case.objects:
        for _, pod in pods(thing):
            for container in containers(pod):
                yield [container.get("command", [f"/{case.chart}"])[0].lstrip("/"), *container["args"]]


def told(text):
    """The commands in a text for people. Words in capitals stand for something: a number fits where it is not named."""
    for name, rest in TOLD.findall(text.replace("\\\n", " ")):
        words = shlex.split(re.sub(r"\b[A-Z]{2,}\b", lambda word: MEANT.get(word[0], "1"), rest).replace("&&", "#"), comments=True)
        yield [name.replace("wm", "wardmesh"), *words]


def faults(cases, binaries, folder):
    """Asks each command for its help, behind all its words: an unknown one is an error before that."""
    commands = {tuple(command) for case in cases for command in [*of_pods(case), *told(case.notes)]}
    commands |= {tuple(command) for guide in GUIDES for command in told((ROOT / guide).read_text())}
    for name, *words in sorted(commands):
        if (binaries / name).exists():
            run = subprocess.run([binaries / name, *words, "--help"], cwd=folder, capture_output=True, text=True, timeout=30)
            if run.returncode:
                yield f"{name} {' '.join(words)}: {run.stderr.strip().splitlines()[0]}"
