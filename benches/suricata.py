#!/usr/bin/env python3
"""Compares the CPU time of a running sensor on a live mirror with that of Suricata without rules, in alternating runs.

Needs root, for namespaces of its own, and Suricata 7 and tcpreplay.
"""

import argparse
import statistics
import subprocess
import tempfile
import time
from contextlib import AbstractContextManager
from pathlib import Path

import listeners
from listeners import WIRE, Listener, cpu_seconds

TRANSFERS = 32


def replay(capture: Path, rate: int, listening: AbstractContextManager[Listener]) -> tuple[float, int]:
    """The CPU seconds of a listener's processes, and the packets that it read."""
    with listening as listener:
        before = cpu_seconds(listener.pids)
        command = ["tcpreplay", "-q", f"--intf1={WIRE}", f"--pps={rate}", str(capture)]
        subprocess.run(command, check=True, capture_output=True)
        time.sleep(1)
        seconds = cpu_seconds(listener.pids) - before
    return seconds, listener.packets


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("wardmesh", type=Path, help="a release build of wardmesh")
    parser.add_argument("--sensor", type=Path, help="by default, the wardmesh-sensor beside it")
    parser.add_argument("--devices", type=int, default=2000)
    parser.add_argument("--rate", type=int, default=100_000, help="packets a second")
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    listeners.enter_namespace()
    wardmesh = args.wardmesh.resolve()
    sensor = (args.sensor or wardmesh.with_name("wardmesh-sensor")).resolve()
    with tempfile.TemporaryDirectory() as name:
        capture, pairs = Path(name) / "all.pcap", []
        packets = listeners.make_capture(wardmesh, args.devices, TRANSFERS, capture)
        for _ in range(args.rounds):
            own, peer = (Path(tempfile.mkdtemp(dir=name)) for _ in range(2))
            both = listeners.sensor(wardmesh, sensor, own), listeners.suricata(peer)
            runs = [replay(capture, args.rate, listening) for listening in both]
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
