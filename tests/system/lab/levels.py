"""Learns each level of segmentation from the first period, and runs the hospital behind its rules."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from hospital import Hospital, in_parallel
from lab import Testbed, attempt, run
from truth import BY_NAME, CENTRE, CLINICAL, HOSPITAL, OFFICE, WARD, ipv6_prefix

LEVELS = ("boundary", "contain", "peers", "services")
# Behind these, the jobs must also survive a failover.
TOLERANT = ("boundary", "contain")
# One policy for each site's clinical networks has this level, so it must also survive new leases.
BY_NETWORK = "contain"
COVERED = ("ct01", "mr01", "us01", "ecg01", "mon01", "chem01")
# An office PC that never uses a medical device.
STRANGER = "pc02"
# It tries a port that every level closes, and one that only `contain` leaves open.
CLOSED_PORT, OTHER_PORT = 5985, 9999
CURL_TIMED_OUT = 28
# With this, the switches filter what they forward, also within a VLAN.
BRIDGE_FILTERS = [Path(f"/proc/sys/net/bridge/bridge-nf-call-{name}") for name in ("iptables", "ip6tables")]


@dataclass(frozen=True)
class Plan:
    level: str
    rules: str
    # All that the simulations said before the approval.
    warnings: str


class Selector(NamedTuple):
    site: str
    # For `policies learn`.
    flags: str


def policy(level: str, host: str) -> str:
    return f"{level}-{host}"


def selectors(level: str) -> dict[str, Selector]:
    """The policies of a level, by name."""
    if level == BY_NETWORK:
        # The outpatient clinic is an office network, so its equipment is covered at its fixed address.
        remote = [f"{BY_NAME[host].address()}/32" for host in COVERED if BY_NAME[host] not in WARD]
        networks = {HOSPITAL: [f"10.20.{CLINICAL}.0/24", f"{ipv6_prefix(CLINICAL)}/64"], CENTRE: remote}
        return {
            f"{level}-{site}": Selector(site, f"--site {site} --network {','.join(own)}")
            for site, own in networks.items()
        }
    hosts = (BY_NAME[name] for name in COVERED)
    return {policy(level, host.name): Selector(host.site(), f"--class {host.classes[0]}") for host in hosts}


def export(bed: Testbed, name: str, site: str, level: str) -> Plan:
    warnings = bed.approve(name)["warnings"]
    rules = run(bed.command(f"policies export {name} --site {site} --format nftables --enforce"))
    # An approved policy raises violations, which the scorecard would count.
    bed.ask(f"policies withdraw {name} --site {site}")
    return Plan(level, rules, "\n".join(warnings))


def learn(bed: Testbed, level: str) -> Plan:
    """One policy for each site's clinical networks, or one for the class of each covered host."""
    plans = []
    for name, (site, flags) in selectors(level).items():
        bed.ask(f"policies learn {name} {flags} --level {level}")
        plans.append(export(bed, name, site, level))
    rules = "".join(plan.rules for plan in plans)
    bed.write(f"{level}.nft", rules)
    return Plan(level, rules, "\n".join(plan.warnings for plan in plans))


@contextmanager
def enforcing(plan: Plan) -> Iterator[None]:
    for switch in BRIDGE_FILTERS:
        switch.write_text("1")
    run("nft -f -", plan.rules)
    try:
        yield
    finally:
        run("nft flush ruleset")
        for switch in BRIDGE_FILTERS:
            switch.write_text("0")


def targets(hospital: Hospital, ports: tuple[int, ...] = (CLOSED_PORT, OTHER_PORT)) -> list[str]:
    """The URLs of the covered hosts' listeners, over IPv4 and on the ward over IPv6 too."""
    hosts = [BY_NAME[name] for name in COVERED]
    addresses = [host.address(hospital.period) for host in hosts] + [f"[{one.ipv6()}]" for one in hosts if one in WARD]
    return [f"http://{address}:{port}/" for address in addresses for port in ports]


def closed(hospital: Hospital, level: str) -> list[str]:
    return targets(hospital, (CLOSED_PORT,)) if level == "contain" else targets(hospital)


def reached(hospital: Hospital) -> list[str]:
    """The listeners that the stranger reaches."""

    def probe(url: str) -> None:
        status = attempt(f"{hospital[STRANGER].prefix} curl --globoff --max-time 3 {url}").returncode
        assert status in (0, CURL_TIMED_OUT), f"curl {url} ended with status {status}"
        if status == 0:
            urls.append(url)

    urls: list[str] = []
    in_parallel(probe, targets(hospital))
    return sorted(urls)


def listen(hospital: Hospital) -> None:
    """Starts the listeners, and gives the stranger an IPv6 route to them."""
    office = ipv6_prefix(OFFICE)
    hospital["gw02"].run(f"ip address add {office}1/64 dev eth{BY_NAME['gw02'].vlans.index(OFFICE)} nodad")
    hospital[STRANGER].shell(f"ip address add {office}66/64 dev eth0 nodad; ip route add default via {office}1")

    def serve(host: str) -> None:
        for port in (CLOSED_PORT, OTHER_PORT):
            hospital[host].start(f"python3 -m http.server --bind :: -d /srv {port}", port=port)

    in_parallel(serve, COVERED)


def unnamed_peers(bed: Testbed, plan: Plan) -> list[str]:
    """The peers but the stranger that the rules have blocked, and that no warning named before the approval."""
    blocked = (one for host in COVERED for one in bed.ask(f"policies simulate {policy(plan.level, host)}")["blocked"])
    peers = {one["peer"] for one in blocked} - {BY_NAME[STRANGER].address()}
    return sorted(peer for peer in peers if peer not in plan.warnings)
