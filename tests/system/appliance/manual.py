"""The shell blocks of the manual's page on backups."""

import re
from pathlib import Path

from appliance.machine import Machine

REPOSITORY = Path(__file__).parents[3]
PAGE = REPOSITORY / "docs/administer/backups.md"
BACK_UP = "### Back up the packaged service"
OTHER_FOLDER = "### Use another backup folder"
RESTORE = "## Restore a lost machine"


def block(heading: str) -> str:
    """Return the first `sh` block between a heading and the next one."""
    pattern = rf"^{re.escape(heading)}\n(?:(?!^##).)*?^ *```sh\n(.*?)^ *```"
    match = re.search(pattern, PAGE.read_text(), re.DOTALL | re.MULTILINE)
    assert match, f"{PAGE.name} has no sh block under '{heading}'"
    return match[1]


def follow(machine: Machine, heading: str, recipient: str = "age1…", backup: str = "BACKUP") -> str:
    """Run a block with its placeholders filled in, and return all that it prints."""
    script = re.sub(r"\bBACKUP\b", backup, block(heading).replace("age1…", recipient))
    return machine.shell(f"exec 2>&1\n{script}")
