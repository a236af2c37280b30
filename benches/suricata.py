#!/usr/bin/env python3
"""Compares the CPU time of a running sensor on a live mirror with that of Suricata without rules, in alternating runs.

Needs root, for a network namespace of its own, and Suricata 7 and tcpreplay.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from bulk import add_transfers

TAP, WIRE = "tap0", "wire0"
RING_BYTES = 256 << 20


def lay_wire() -> None:
    script = f"""ip link set lo up; ip link add {TAP} type veth peer name {WIRE}
        for end in {TAP} {WIRE}; do sysctl -qw net.ipv6.conf.$end.disable_ipv6=1; ip link set $end mtu 1600 up; done"""
    subprocess.run(["sh", "-ec", script], check=True)


@contextmanager
def running(log: Path, *command: str | Path) -> Iterator[int]:
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            yield process.pid
        finally:
            process.terminate()


def wait_for(log: Path, is_ready: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not is_ready():
        if time.monotonic() > deadline:
            raise SystemExit(f"not ready after a minute:\n{log.read_text()}")
        time.sleep(0.2)


def threads(pid: int) -> list[Path]:
    return list(Path(f"/proc/{pid}/task").iterdir())


def descendants(pid: int) -> list[int]:
    children = [int(child) for thread in threads(pid) for child in (thread / "children").read_text().split()]
    return children + [one for child in children for one in descendants(child)]


def replay(capture: Path, rate: int, pids: list[int]) -> float:
    """The CPU seconds that the processes spend on the capture."""

    def seconds() -> float:
        return sum(int((thread / "schedstat").read_text().split()[0]) for pid in pids for thread in threads(pid)) / 1e9

    before = seconds()
    subprocess.run(["tcpreplay", "-q", f"--intf1={WIRE}", f"--pps={rate}", capture], check=True, capture_output=True)
    time.sleep(1)
    return seconds() - before


def sensor(wardmesh: Path, capture: Path, rate: int, folder: Path) -> tuple[float, int]:
    """The CPU seconds of all of the sensor's processes, without its node, and the packets that it read."""
    log, data = folder / "log", folder / "data"
    with running(log, wardmesh, "serve", "--data", data, "--interface", TAP, "--listen", "127.0.0.1:8080") as node:
        wait_for(log, lambda: TAP in subprocess.check_output(["ss", "--packet"], text=True))
        time.sleep(2)
        seconds = replay(capture, rate, descendants(node))
    # The sensor reports its counters as it stops, and delivers them after the next start.
    with running(log, wardmesh, "serve", "--data", data, "--interface", TAP, "--listen", "127.0.0.1:8080"):
        ask = ["events", "list", "--all", "-o", "json", "--server", "http://127.0.0.1:8080"]

        def frames() -> int:
            command: list[str | Path] = [wardmesh, *ask, "--token-file", data / "admin-token"]
            events = json.loads(subprocess.run(command, check=False, capture_output=True).stdout or "[]")
            return sum(event["counters"].get("frames", 0) for event in events if event["kind"] == "health")

        wait_for(log, frames)
        return seconds, frames()


def suricata(capture: Path, rate: int, folder: Path) -> tuple[float, int]:
    """With its packaged configuration, one worker, and no checksum validation."""
    log = folder / "log"
    own = {"interface": TAP, "threads": 1, "use-mmap": "yes", "tpacket-v3": "yes", "ring-size": RING_BYTES // 2048}
    settings = [part for name, value in own.items() for part in ("--set", f"af-packet.0.{name}={value}")]
    command = ["suricata", f"--af-packet={TAP}", "--runmode=workers", "-S", "/dev/null", "-k", "none", *settings]
    with running(log, *command, "-l", folder, "--set", "unix-command.enabled=no") as pid:
        wait_for(log, lambda: "Engine started" in log.read_text())
        time.sleep(2)
        seconds = replay(capture, rate, [pid])
    counts = re.search(r"packets: (\d+), drops: (\d+)", log.read_text())
    return seconds, int(counts[1]) - int(counts[2]) if counts else 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("wardmesh", type=Path, help="a release build of wardmesh")
    parser.add_argument("--devices", type=int, default=2000)
    parser.add_argument("--rate", type=int, default=100_000, help="packets a second")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if not args.inside:
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--inside"])
    lay_wire()
    with tempfile.TemporaryDirectory() as name:
        site, capture, wardmesh = Path(name) / "site.pcap", Path(name) / "all.pcap", args.wardmesh.resolve()
        simulate = ["simulate", "--view", "routed", "--devices", str(args.devices), "--minutes", "1", "-o"]
        subprocess.run([wardmesh, *simulate, site], check=True, capture_output=True)
        packets, pairs = add_transfers(site, capture), []
        for _ in range(args.rounds):
            own, peer = (Path(tempfile.mkdtemp(dir=name)) for _ in range(2))
            runs = sensor(wardmesh, capture, args.rate, own), suricata(capture, args.rate, peer)
            if any(read < packets for _, read in runs):
                print(f"left out: of {packets} packets, the sensor read {runs[0][1]} and Suricata {runs[1][1]}")
            else:
                pairs.append((runs[0][0], runs[1][0]))
    if not pairs:
        raise SystemExit("every round dropped packets: lower --rate")
    ratios = [peer / own for own, peer in pairs]
    print(
        f"{packets} packets in {statistics.median(own for own, _ in pairs):.2f} s of CPU time: "
        f"{statistics.median(ratios):.2f} times Suricata's speed ({min(ratios):.2f} to {max(ratios):.2f})"
    )


if __name__ == "__main__":
    main()
