"""docs/administer/kubernetes.md as a program: its commands, run as they stand there."""

import pathlib
import re
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[3]
TEXT = (ROOT / "docs/administer/kubernetes.md").read_text()


def section(heading):
    """What stands below a heading, up to the next one."""
    _, found, rest = TEXT.partition(f" {heading}\n")
    if not found:
        raise SystemExit(f"docs/administer/kubernetes.md has no heading '{heading}'")
    # A single # begins a comment in a block.
    return re.split(r"^##+ ", rest, maxsplit=1, flags=re.MULTILINE)[0]


def blocks(heading, language="sh"):
    """The blocks of code below a heading."""
    found = re.findall(rf"^ *```{language}\n(.*?)^ *```", section(heading), re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(block) for block in found]


# The guide defines it once, for all that follows.
ALIAS = re.search(r"^alias wm=.*$", TEXT, re.MULTILINE)[0]


def script(block, **words):
    """A block as a script: its words in capitals are filled in, as the reader does."""
    for word, value in words.items():
        if not re.search(rf"\b{word}\b", block):
            raise SystemExit(f"the guide says nothing of {word}:\n{block}")
        block = re.sub(rf"\b{word}\b", value, block)
    return f"shopt -s expand_aliases\nset -euo pipefail\n{ALIAS}\nset -v\n{block}"
