"""Checks the units behind NAT, the ward's IPv6 addresses, the open questions and the findings about the balancers."""

from inventory import Inventory
from lab import Testbed
from scorecard import QUIET
from truth import BALANCERS, BY_NAME, SERVICE, UNITS, WARD

QUESTIONS_MAX = 10


def incomplete_units(inventory: Inventory) -> list[str]:
    """The scorecard accepts an unknown value, but these units state theirs."""
    return [
        f"{unit.name}, {member}: {row[member]}; it states {right[0]}"
        for unit in UNITS
        for row in inventory.rows(unit)
        for member, right in (("class", unit.classes[:1]), ("model", unit.models))
        if row[member] not in right
    ]


def misplaced_ipv6(inventory: Inventory) -> list[str]:
    return [
        f"{host.ipv6()} is not in the row of {host.name} alone"
        for host in WARD
        if [row for row in inventory.answers.devices if host.ipv6() in row["ips"]] != inventory.rows(host)
    ]


def excess_questions(inventory: Inventory) -> list[str]:
    """The lab answers no question."""
    questions = inventory.answers.others["questions"]
    print(f"open questions: {len(questions)}")
    for one in questions:
        print(f"  {one['kind']} {one['subject']}: {one['question']}")
    return [f"{len(questions)} questions are open, above {QUESTIONS_MAX}"] if len(questions) > QUESTIONS_MAX else []


def printed(faults: list[str]) -> list[str]:
    for fault in faults:
        print(f"FAULT: {fault}")
    return faults


def report(inventory: Inventory) -> list[str]:
    """Returns the faults of one period."""
    return printed(incomplete_units(inventory) + misplaced_ipv6(inventory) + excess_questions(inventory))


def report_balancers(bed: Testbed) -> list[str]:
    """Returns the findings above low about a balancer. This runs last, because some rules take minutes to decide."""
    addresses = {BY_NAME[name].address() for name in (*BALANCERS, SERVICE.name)}
    rows = {row["id"] for row in bed.rows("devices") if addresses & set(row["ips"])}
    faults = [
        f"a balancer is blamed: {one['severity']} {one['rule']}: {one['title']}"
        for one in bed.rows("findings")
        if one["severity"] not in QUIET and rows & set(one["devices"])
    ]
    print(f"\nfindings above low about the balancers: {len(faults)}")
    return printed(faults)
