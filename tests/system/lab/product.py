"""A node with a live sensor on the mirror port, and its answers."""

import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab import PROGRAM, Testbed, run, wait_for
from network import MIRROR

# The inventory counts as settled once it has not changed for this long.
STEADY_SECONDS = 5
# A sensor has reported every open connection after this long.
FLOW_REPORT_SECONDS = 75
LOG = "wardmesh-"
DEVICE_VERBS = ("get", "explain", "evidence", "history", "software")
LISTS = (
    "events list --all",
    "flows list --all",
    "sensors list",
    "audit list",
    "networks uses",
    "questions",
)


@dataclass(frozen=True)
class Answers:
    devices: list[Any]
    findings: list[Any]
    # By command line, such as `devices software ID`.
    others: dict[str, Any]


def start(bed: Testbed) -> None:
    bed.node = bed.start(f"{PROGRAM} serve --data {bed.data} --interface {MIRROR}", "listening", LOG)
    wait_for("the sensor's packet socket", lambda: MIRROR in run("ss --no-header --packet"))


def end_learning(bed: Testbed, seconds: int) -> None:
    """Makes the site's and each device's first seconds their baseline, and waits until those are over for all."""
    bed.ask(f"detection set --learning-period {seconds}s")
    time.sleep(seconds)


def settle(bed: Testbed, seconds: int) -> None:
    def identities() -> list[list[Any]]:
        members = ("id", "class", "vendor", "model", "macs", "ips", "display_name")
        return [[row.get(member) for member in members] for row in bed.rows("devices")]

    def is_steady() -> bool:
        before = identities()
        time.sleep(STEADY_SECONDS)
        return before == identities()

    time.sleep(seconds)
    wait_for("a steady inventory", is_steady)


def answers(bed: Testbed) -> Answers:
    devices = bed.rows("devices")
    questions = [*LISTS, *(f"devices {verb} {row['id']}" for row in devices for verb in DEVICE_VERBS)]
    others = {question: bed.ask(question) for question in questions}
    for row in devices:
        # A list shows only a row's first few addresses.
        row.update({member: others[f"devices get {row['id']}"][member] for member in ("macs", "ips")})
    [sensor] = others["sensors list"]
    assert sensor["lost_events"] == 0 and sensor["dropped"] == 0, f"the sensor lost traffic: {sensor}"
    return Answers(devices, bed.rows("findings"), others)


def files(bed: Testbed) -> list[Path]:
    """The node's and the sensor's files and their log, after a backup has made the node write out all that it holds."""
    backup = bed.folder / "backup"
    backup.mkdir(exist_ok=True)
    bed.ask(f"snapshot save {backup}/state --rollups --archive {backup}/archive")
    paths = [*bed.data.rglob("*"), *backup.rglob("*"), *bed.folder.glob(f"{LOG}*")]
    return [path for path in paths if path.is_file()]
