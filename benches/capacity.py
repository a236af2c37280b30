#!/usr/bin/env python3
"""Measures drops and the whole machine's CPU time on a live mirror: a sensor, Suricata, and a reader that reads nothing.

Needs root, for namespaces of its own, two cores, 6 GiB of memory and Suricata 7.
"""

import argparse
import math
import os
import signal
import statistics
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path

import listeners
from listeners import WIRE, Listener, cpu_seconds
from ring import Generator

DEVICES, TRANSFERS = 2000, 1000
PAUSE_SECONDS = 0.1
NOBODY, BARE, SENSOR, PAUSED, TWO_READERS = "no listener", "bare reader", "sensor", "sensor, paused", "sensor, 2 readers"


@dataclass
class Run:
    packets: int
    gigabits: float
    seconds: float
    machine_seconds: float
    own_seconds: float
    listener: Listener


def busy_seconds() -> float:
    """A clock that runs on each core that is not idle. The kernel times idleness exactly, and only samples work."""
    fields = [int(field) / os.sysconf("SC_CLK_TCK") for field in Path("/proc/stat").read_text().split()[1:9]]
    idle, waiting, stolen = fields[3], fields[4], fields[7]
    return time.monotonic() * (os.cpu_count() or 1) - idle - waiting - stolen


@contextmanager
def pausing(listening: AbstractContextManager[Listener]) -> Iterator[Listener]:
    """Stops a listener for a part of each second, as a busy hypervisor does."""
    done = threading.Event()

    def pause(pids: list[int]) -> None:
        while not done.wait(1 - PAUSE_SECONDS):
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            time.sleep(PAUSE_SECONDS)
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    with listening as listener:
        thread = threading.Thread(target=pause, args=[listener.pids])
        thread.start()
        try:
            yield listener
        finally:
            done.set()
            thread.join()


def measure(generator: Generator, rate: float, passes: int, listening: AbstractContextManager[Listener]) -> Run:
    with listening as listener:

        def clocks() -> tuple[float, float]:
            return busy_seconds() - cpu_seconds(listener.others), cpu_seconds(listener.pids)

        before, began = clocks(), time.monotonic()
        packets, gigabits = generator.send(rate, passes)
        seconds = time.monotonic() - began
        time.sleep(1)
        machine, own = (after - first for first, after in zip(before, clocks(), strict=True))
    return Run(packets, gigabits, seconds, machine, own, listener)


def report(runs: dict[str, list[Run]]) -> None:
    """A listener's cost is the machine's CPU time, less that of the same round without a listener."""
    median = statistics.median

    def costs(name: str) -> list[float]:
        return [run.machine_seconds - none.machine_seconds for run, none in zip(runs[name], runs[NOBODY], strict=True)]

    print(f"{'':18} Gbit/s  packets/s  most dropped  CPU ms/Gbit  to bare reader  in its processes  events")
    for name, own in runs.items():
        rates = median(run.gigabits / run.seconds for run in own), median(run.packets / run.seconds for run in own)
        line = f"{name:18} {rates[0]:6.1f} {rates[1]:10,.0f}"
        if name != NOBODY:
            dropped = max(1 - run.listener.packets / run.packets for run in own)
            ratio = median(cost / bare for cost, bare in zip(costs(name), costs(BARE), strict=True))
            cost, inside = (1000 * median(one) / own[0].gigabits for one in (costs(name), [r.own_seconds for r in own]))
            events = median(run.listener.events for run in own)
            line += f" {dropped:13.4%} {cost:12.1f} {ratio:15.2f} {inside:17.1f} {events:7.0f}"
        print(line)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("wardmesh", type=Path, help="a release build of wardmesh")
    parser.add_argument("--sensor", type=Path, help="by default, the wardmesh-sensor beside it")
    parser.add_argument("--rate", type=float, default=math.inf, help="Gbit/s; by default, the generator's limit")
    parser.add_argument("--passes", type=int, default=3, help="of about 12 Gbit each")
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    listeners.enter_namespace()
    wardmesh = args.wardmesh.resolve()
    sensor = (args.sensor or wardmesh.with_name("wardmesh-sensor")).resolve()
    kinds: dict[str, Callable[[Path], AbstractContextManager[Listener]]] = {
        NOBODY: lambda _: nullcontext(Listener()),
        BARE: listeners.bare_reader,
        SENSOR: lambda folder: listeners.sensor(wardmesh, sensor, folder),
        PAUSED: lambda folder: pausing(listeners.sensor(wardmesh, sensor, folder)),
        TWO_READERS: lambda folder: listeners.sensor(wardmesh, sensor, folder, "readers=2\n"),
        "Suricata": listeners.suricata,
    }
    runs: dict[str, list[Run]] = {name: [] for name in kinds}
    with tempfile.TemporaryDirectory() as folder:
        capture = Path(folder) / "all.pcap"
        generator = Generator(WIRE, capture, listeners.make_capture(wardmesh, DEVICES, TRANSFERS, capture))
        capture.unlink()
        for _ in range(args.rounds):
            for name, start in kinds.items():
                runs[name].append(measure(generator, args.rate, args.passes, start(Path(tempfile.mkdtemp(dir=folder)))))
    report(runs)


if __name__ == "__main__":
    main()
