#!/usr/bin/env python3
"""Compares the rates of two release builds, in alternating runs."""

import argparse
import json
import statistics
import subprocess
import time
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from pathlib import Path

Rates = dict[str, float]

OPTIONS = {
    "inspect": [],
    "apply": ["--devices", "100000"],
    "ingest": ["--runs", "1", "--product-only"],
    "query": ["--devices", "20000", "--seconds", "1"],
}


def capture_rates(capture: Path, build: Path) -> Rates:
    began = time.perf_counter()
    command = [str(build / "wardmesh-sensor"), "inspect", str(capture)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return {f"inspect {capture}": 1 / (time.perf_counter() - began)}


def benchmark_rates(name: str, build: Path) -> Rates:
    # Up to release 0.4.0, each benchmark is a program of its own.
    program = [str(build / "bench"), name] if (build / "bench").exists() else [str(build / name)]
    lines = subprocess.check_output([*program, *OPTIONS[name], "--json"], text=True).splitlines()
    report = json.loads(next(line for line in lines if line.startswith("{")))
    return {
        f"{name}, section {number}, {figure['what']} ({figure['unit']})": figure["value"]
        for number, section in enumerate(report["sections"], 1)
        for figure in section["figures"]
        if figure["unit"].endswith("/s")
    }


def compare(measure: Callable[[Path], Rates], old: Path, new: Path, rounds: int) -> None:
    ratios: dict[str, list[float]] = defaultdict(list)
    for _ in range(rounds):
        rates = measure(new)
        for name, baseline in measure(old).items():
            ratios[name].append(rates[name] / baseline)
    for name, own in ratios.items():
        print(f"{name}: {statistics.median(own):.2f} of the baseline ({min(own):.2f} to {max(own):.2f})", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="folder with the baseline's bench, and wardmesh-sensor for captures")
    parser.add_argument("new", type=Path, help="folder with the same programs of this build")
    parser.add_argument("captures", type=Path, nargs="*", help="further inputs for inspect")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", choices=OPTIONS, action="append", help="run this benchmark (repeatable)")
    args = parser.parse_args()
    for capture in args.captures:
        compare(partial(capture_rates, capture), args.old, args.new, args.rounds)
    for name in args.only or OPTIONS:
        compare(partial(benchmark_rates, name), args.old, args.new, args.rounds)


if __name__ == "__main__":
    main()
