"""Runs the hospital for two scored periods, an intrusion, and behind each level of rules. `run` makes its namespaces."""

import argparse
import json
import math
import os
import shutil
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import asdict
from pathlib import Path

import enforcement
import exposure
import incident
import leaks
import levels
import mirrors
import network
import overlap
import product
import scorecard
import sharing
import software
from departments import balancers, domain, imaging, infrastructure, intruder, office, practice, telephony, ward
from hospital import Hospital, in_parallel
from inventory import Inventory
from lab import Testbed, stop
from machine import Machine
from truth import BY_NAME, HOSPITAL, SERVICE, SITES

Step = Callable[[Hospital], None]
# The stages of a period run in this order, and the steps of a stage at the same time. A new scenario is a new step.
STAGES: list[list[Step]] = [
    [infrastructure.start],
    [domain.start, imaging.start, ward.start, office.start, telephony.start, balancers.start, practice.start],
    [imaging.work, ward.work, office.work, practice.work],
]
# The last period goes on with these, after the learning period has ended.
FAILOVER: list[list[Step]] = [[balancers.fail_over], [imaging.work]]
PERIODS = (1, 2)
ROOT = Path(__file__).resolve().parents[3] / "target/lab-root"


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/system/lab/run")
    parser.add_argument("--root", type=Path, default=ROOT, help="boot the hosts from this folder, made by `install`")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the traffic, answers and logs in this folder")
    parser.add_argument("--settle", type=int, default=30, metavar="SECONDS", help="wait this long before each score")
    return parser.parse_args()


def run_stages(hospital: Hospital, stages: list[list[Step]]) -> None:
    for stage in stages:
        began = time.monotonic()
        in_parallel(lambda step: step(hospital), stage)
        names = (f"{step.__module__.rpartition('.')[2]}.{step.__name__}" for step in stage)
        print(f"{time.monotonic() - began:3.0f} s  {', '.join(names)}")


def operate(hospital: Hospital) -> None:
    run_stages(hospital, STAGES)
    assert BY_NAME.keys() - {SERVICE.name} <= hospital.machines.keys(), "a host of the truth was not started"


def run_periods(bed: Testbed, root: Path, settle: int) -> list[str]:
    """Returns the faults of all periods."""
    versions, capture = software.installed(root), bed.folder / "lab.pcap"
    network.build()
    sensor = product.start(bed)
    captures = {network.MIRROR: capture} | {network.mirror(site): overlap.capture(bed, site) for site in SITES}
    recorders = [
        bed.start(f"tcpdump -Z root -U -B 16384 -i {port} -w {path}", "listening", "tcpdump-")
        for port, path in captures.items()
    ]
    faults, inventory = [], None
    plans: list[levels.Plan] = []
    for period in PERIODS:
        print(f"\nStarting period {period}")
        hospital = Hospital(bed, root, period)
        began = time.monotonic()
        # Of the class policies, only `boundary` is meant to survive new leases.
        with levels.enforcing(plans[0]) if plans else nullcontext():
            operate(hospital)
            if period == PERIODS[-1]:
                run_stages(hospital, FAILOVER)
        worked = time.time()
        if period == PERIODS[0]:
            # Later periods repeat this work, so a deviation from it is a false finding.
            product.end_learning(bed, math.ceil(time.monotonic() - began))
        product.settle(bed, settle)
        inventory = Inventory(period, product.answers(bed), inventory)
        bed.write(f"answers-{period}.json", json.dumps(asdict(inventory.answers), indent=1))
        so_far = Path(shutil.copy(capture, bed.folder / f"until-period-{period}.pcap"))
        leaks.check_capture(capture)
        leaked = leaks.search(inventory.answers, product.files(bed), bed.folder / "backup")
        faults += scorecard.report(inventory, versions, leaked)
        faults += sharing.report(inventory)
        faults += [f"the healthy mirror got '{line}'" for line in mirrors.complaints(bed)]
        faults += overlap.report(inventory)
        if not plans:
            time.sleep(max(0.0, worked + product.FLOW_REPORT_SECONDS - time.time()))
            faults += overlap.report_packets(bed, worked)
            plans = [levels.learn(bed, level) for level in levels.LEVELS]
            ward_rules = enforcement.learn_ward(bed)
        if period == PERIODS[-1]:
            faults += exposure.report(inventory, so_far, versions)
            faults += incident.play(hospital, settle)
            blocks = [name for one in bed.rows("policies") if (name := one["name"]).startswith("block-")]
            blocking = [levels.export(bed, name, HOSPITAL, "block") for name in blocks]
        hospital.shut_down()
    in_parallel(stop, recorders)
    for plan in plans:
        leases = PERIODS[-1] if plan.level == levels.BY_NETWORK else PERIODS[0]
        faults += run_behind(plan, Hospital(bed, root, leases), settle)
    faults += sharing.report_balancers(bed)
    stop(sensor)
    print("\nStarting a pair of gateways, and a session of the intruder")
    faults += enforcement.gateways(hospital, ward_rules)
    for block in blocking:
        offender, device = (BY_NAME[name].address(PERIODS[-1]) for name in (intruder.NAME, "ct01"))
        faults += enforcement.session(hospital, block, offender, device)
    print("\nPassing the first period through faulty mirrors")
    return faults + mirrors.report(bed, bed.folder / f"until-period-{PERIODS[0]}.pcap", BY_NAME["ct01"].address())


def run_behind(plan: levels.Plan, hospital: Hospital, settle: int) -> list[str]:
    """Restarts every program behind the rules of one level."""
    print(f"\nStarting behind the rules of the level {plan.level}")
    faults = []
    with levels.enforcing(plan):
        try:
            operate(hospital)
            if plan.level in levels.TOLERANT:
                run_stages(hospital, FAILOVER)
            print("every job works")
        except (AssertionError, RuntimeError) as failure:
            if plan.level != "services":
                raise
            print(f"a job failed: {failure}")
            product.settle(hospital.bed, settle)
            faults += [f"{plan.level}: no warning named {peer}" for peer in levels.unnamed_peers(hospital.bed, plan)]
        levels.listen(hospital)
        behind_rules = levels.reached(hospital)
    closed = levels.closed(hospital, plan.level)
    faults += [f"{plan.level}: an office PC reaches {url}" for url in behind_rules if url in closed]
    others = [url for url in levels.reached(hospital) if url not in behind_rules]
    assert sorted(others + behind_rules) == sorted(levels.targets(hospital)), "the PC is stopped without any rule"
    faults += [f"{plan.level}: {url} is closed" for url in others if url not in closed]
    print(*(f"FAULT: {fault}" for fault in faults) if faults else ["an office PC reaches no closed port"], sep="\n")
    hospital.shut_down()
    return faults


def keep(folder: Path, destination: Path) -> None:
    destination.mkdir(parents=True, exist_ok=True)
    for path in folder.iterdir():
        if path.is_file():
            shutil.copy(path, destination)
    print(f"\nThe traffic is in {destination}/lab.pcap")


def main() -> int:
    chosen = options()
    if os.getpid() != 1 or any(name.startswith(("eth", "en", "wl")) for _, name in socket.if_nameindex()):
        sys.exit(
            "this starts DHCP and other servers, so it runs only in the namespaces that tests/system/lab/run makes"
        )
    stamp = chosen.root / "wardmesh-lab"
    if not stamp.exists() or not stamp.read_text():
        print(
            f"!!! LEFT OUT: the lab, since {chosen.root} is not installed: run tests/system/lab/install {chosen.root}"
        )
        return 77
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the lab was terminated"))
    with tempfile.TemporaryDirectory() as folder:
        bed = Testbed(Path(folder))
        try:
            faults = run_periods(bed, chosen.root.resolve(), chosen.settle)
        finally:
            bed.stop_node()
            Machine.cut_all_power()
            if chosen.keep:
                keep(bed.folder, chosen.keep)
    print(f"\nfaults, summed over the periods: {len(faults)}")
    return 1 if faults else 0


sys.exit(main())
