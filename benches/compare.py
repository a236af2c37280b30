#!/usr/bin/env python3
"""Compares `inspect` and `ingest` of two release builds, in alternating runs."""

import argparse
import json
import statistics
import subprocess
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path


def inspect_speed(capture: Path, build: Path) -> float:
    began = time.perf_counter()
    command = [str(build / "wardmesh-sensor"), "inspect", str(capture)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return 1 / (time.perf_counter() - began)


def ingest_speed(build: Path) -> float:
    command = [str(build / "bench"), "ingest", "--runs", "1", "--product-only", "--json"]
    lines = subprocess.check_output(command, text=True).splitlines()
    return float(json.loads(next(line for line in lines if line.startswith("{")))["events_per_s"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="folder with the baseline's wardmesh-sensor and bench")
    parser.add_argument("new", type=Path, help="folder with the same programs of this build")
    parser.add_argument("captures", type=Path, nargs="*", help="inputs for inspect")
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    speeds: dict[str, Callable[[Path], float]] = {
        f"inspect {capture}": partial(inspect_speed, capture) for capture in args.captures
    }
    speeds["ingest"] = ingest_speed
    for name, speed in speeds.items():
        ratios = [speed(args.new) / speed(args.old) for _ in range(args.rounds)]
        print(f"{name}: {statistics.median(ratios):.2f} of the baseline ({min(ratios):.2f} to {max(ratios):.2f})")


if __name__ == "__main__":
    main()
