"""Loads exports between real programs: a pair of VRRP gateways behind `boundary`, and an open session behind a block."""

import re
import time

import levels
import network
from departments.balancers import VRRP
from hospital import Hospital, addresses
from lab import Testbed, run, wait_for
from levels import Plan
from machine import Machine
from truth import CLINICAL, HOSPITAL

WARD = f"10.20.{CLINICAL}"
GATEWAY = f"{WARD}.250"
# A backup takes over after three advertisements, which are a second apart.
TAKEOVER_SECONDS = 6
SESSION_PORT = 3389
TRACKING = "table inet own { chain forward { type filter hook forward priority 0; ct state established accept; }; }"


def learn_ward(bed: Testbed) -> Plan:
    name = "boundary-ward"
    bed.ask(f"policies learn {name} --site {HOSPITAL} --network {WARD}.0/24 --level boundary")
    return levels.export(bed, name, HOSPITAL, "boundary")


def plug(hospital: Hospital, name: str, number: int, address: str) -> Machine:
    machine = hospital.power_on(name)
    machine.plug("eth0", f"02:00:00:00:fe:{number:02x}", network.switch(CLINICAL))
    machine.run(f"ip address add {address}/16 dev eth0")
    return machine


def gateways(hospital: Hospital, plan: Plan) -> list[str]:
    """Returns the faults. Without the rules for routers both must become active, or the filter did not see them."""
    pair = [plug(hospital, f"vrrp{number}", number, f"{WARD}.{250 + number}") for number in (1, 2)]

    def active() -> list[str]:
        return [one.name for one in pair if GATEWAY in addresses(one)]

    with levels.enforcing(plan):
        for machine, priority in zip(pair, (150, 100), strict=True):
            machine.write("/etc/keepalived/keepalived.conf", VRRP.format(priority=priority, address=GATEWAY))
            machine.start("keepalived --dont-fork --vrrp --log-console", "entering backup state")
        wait_for("an active gateway", active)
        time.sleep(TAKEOVER_SECONDS)
        behind_rules = active()
        run("nft -f -", re.sub(r".*own-routers.*\n", "", plan.rules))
        wait_for("two active gateways", lambda: len(active()) == len(pair))
    for machine in pair:
        hospital.stop(machine.name)
    print(f"behind boundary, the active gateways are: {', '.join(behind_rules)}")
    return [] if behind_rules == [pair[0].name] else ["the gateways do not hear each other behind boundary"]


def session(hospital: Hospital, block: Plan, offender: str, device: str) -> list[str]:
    """Returns the faults."""
    ends = [plug(hospital, "victim", 3, device), plug(hospital, "offender", 4, offender)]
    with levels.enforcing(Plan("", TRACKING, "")):
        ends[0].start(f"python3 /opt/lab/stream.py {SESSION_PORT}", port=SESSION_PORT)
        ends[1].start(f"python3 /opt/lab/stream.py {SESSION_PORT} {device}")
        for end in ends:
            end.eventually("test -s /run/received")
        began = time.time()
        run("nft -f -", block.rules)
        time.sleep(3)
        lasted = max(float(end.run("tail -n 1 /run/received")) for end in ends) - began
    for end in ends:
        hospital.stop(end.name)
    print(f"behind the block, the session's last data arrived {lasted:.2f} s after the load began")
    return [] if lasted < 1 else ["the block leaves an open session working"]
