"""Lets a release store a group's hosts twice, decides about the copies, upgrades, and compares with a new cluster.

Usage: group.py RELEASED_BINARIES CURRENT_BINARIES.
"""

import signal
import sys
import tempfile
from collections import Counter
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from harness.load import Sensor
from harness.nodes import TIMEOUT, Client, Node, run, until

SITES = ("centre", "north", "south")
DEVICES = 400


class Group:
    """One node, and a sensor at each site."""

    def __init__(self, build: Path, folder: Path, cleanup: ExitStack) -> None:
        folder.mkdir()
        run(build / "wardmesh", "certs", "create", folder / "ca")
        self.node, self.cli = Node(folder, 1), Client(build)
        cleanup.callback(self.node.kill)
        self.node.start(build, "livez")
        self.cli = Client(build, self.cli(self.node, "cluster init --expect 1")["admin_token"])
        self.sensors = [Sensor(build, folder, site, [self.node]) for site in SITES]
        for sensor in self.sensors:
            cleanup.callback(sensor.kill)
            self.cli(self.node, f"sites add {sensor.site} --title {sensor.site}")
            sensor.enrol(self.cli(self.node, f"token create --site {sensor.site} --name {sensor.site}")["token"])

    def replay(self, captures: Path, hour: int) -> None:
        replays = [sensor.replay(captures / f"{sensor.site}-{hour}.pcap", "max") for sensor in self.sensors]
        assert [replay.wait(5 * TIMEOUT) for replay in replays] == [0] * len(SITES), "a replay failed"

    def records(self) -> Counter[tuple[str, ...]]:
        """Count the devices by their IPv4 addresses."""
        return Counter(tuple(sorted(ip for ip in row["ips"] if "." in ip)) for row in self.node.rows("devices"))


def copies(devices: list[Any]) -> list[Any]:
    """Return the records without a MAC address whose IP address another record has too."""
    holders = Counter(ip for row in devices for ip in row["ips"])
    return [row for row in devices if not row["macs"] and any(holders[ip] > 1 for ip in row["ips"])]


def main(old: Path, new: Path, folder: Path, cleanup: ExitStack) -> None:
    for site in SITES:
        for hour in (8, 9):
            options = f"--group {site} --devices {DEVICES} --minutes 10 --start 2026-01-05T0{hour}:00:00Z"
            run(new / "wardmesh", "simulate", *options.split(), "-o", folder / f"{site}-{hour}.pcap")
    upgraded, fresh = Group(old, folder / "upgraded", cleanup), Group(new, folder / "fresh", cleanup)
    for group in (upgraded, fresh):
        group.replay(folder, 8)
    node, before = upgraded.node, upgraded.node.rows("devices")
    decided = copies(before)[:3]
    assert len(decided) == 3, "the release made no copies"
    for number, copy in enumerate(decided):
        upgraded.cli(node, f"devices label {copy['id']} --name decided-{number}")
        upgraded.cli(node, f"work create --device {copy['id']} --title check-{number} --owner biomed")

    node.start(new)
    Client(new, upgraded.cli.credentials[1])(node, "cluster upgrade")
    for group in (upgraded, fresh):
        group.replay(folder, 9)

    def is_same() -> bool:
        return not copies(fresh.node.rows("devices")) and upgraded.records() == fresh.records()

    try:
        until("the same records as in a new cluster", is_same)
    finally:
        now, wanted = upgraded.records(), fresh.records()
        print(f"{len(before)} records became {now.total()}, and a new cluster has {wanted.total()}")
        print(f"only after the upgrade: {list(now - wanted)[:9]}; only when new: {list(wanted - now)[:9]}")
    for number, copy in enumerate(decided):
        device = node.get(f"devices/{copy['id']}")
        assert device["name"] == f"decided-{number}", device

        def has_followed(item: int = number + 1, wanted: str = device["id"]) -> bool:
            units = node.rows(f"work-items/{item}/units")
            return [unit["device"] for unit in units if unit["state"] == "open"] == [wanted]

        until(f"work item {number + 1} follows its device", has_followed)
    print("the labels and work items of the copies are those of their originals")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="wardmesh-group-") as temporary, ExitStack() as stack:
        main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), Path(temporary), stack)
