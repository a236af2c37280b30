"""On random hospitals and at every level, nftables must give each flow the verdict of its cell in the reach table.

That holds for class policies and for network policies. Each flow that it blocks must then be in the list of blocked calls.
"""

import itertools
import random
import time
from dataclasses import dataclass, field
from ipaddress import IPv6Address, ip_address, ip_network
from typing import Any, NamedTuple

import frames
import packets
import pcap
from frames import Address
from lab import Lab, attempt, run
from packets import ROUTER_MAC, End, Filter, Packet

SEEDS = [31, 32, 33]
LEVELS = ["contain", "boundary", "peers", "services"]
SUBNET_0 = ["10.20.0.0/24", "fd20::/64"]
NETWORKS = f"--site local --network {','.join(SUBNET_0)} --except 10.20.0.14,fd20::14"
POLICIES = {level: f"--class lab-analyser --level {level}" for level in LEVELS}
POLICIES |= {f"network-{level}": f"{NETWORKS} --level {level}" for level in LEVELS[:2]}
FLOWS = 400
DAYS = 3
ZONES = ["clinical", "server", "server", "office", "guest", "vpn"]
USED_PORTS = [22, 111, 443, 445, 2575, 3389, 4601, 8080, 9100, 50000]
PORTS = [*USED_PORTS, 21, 23, 24, 53, 67, 80, 134, 137, 139, 161, 547, 3128, 5909, 5910, 5985, 8443, 31337, 40000]
# Internal addresses in no known network, and the internet.
ELSEWHERE = [ip_address(one) for one in ("10.20.200.9", "172.16.5.5", "fd99::9", "198.18.7.7", "2600::7")]
CLIENT_PORTS = itertools.count(10_000)


class Flow(NamedTuple):
    is_outbound: bool
    device: Address
    peer: Address
    protocol: str
    port: int

    @property
    def direction(self) -> str:
        return "outbound" if self.is_outbound else "inbound"

    def packets(self) -> list[Packet]:
        client, server = (self.device, self.peer) if self.is_outbound else (self.peer, self.device)
        return frames.connection(self.protocol, End(client, next(CLIENT_PORTS)), End(server, self.port))


@dataclass
class Hospital:
    """Subnet 0 has the devices. In each subnet, some hosts have IPv6 addresses too."""

    dice: random.Random
    macs: dict[Address, str] = field(default_factory=dict)
    devices: list[Address] = field(default_factory=list)
    # IPv6 addresses that the devices have not used yet: from the MAC address, and at random.
    unused: list[Address] = field(default_factory=list)
    # A unit that joins subnet 0 after the approval.
    newcomers: list[Address] = field(default_factory=lambda: [ip_address("10.20.0.77"), ip_address("fd20::77")])

    def __post_init__(self) -> None:
        self.macs |= dict.fromkeys(self.newcomers, "00:1b:21:20:00:77")
        for subnet, number in itertools.product(range(len(ZONES)), range(11, 15)):
            mac = f"00:1b:21:20:{subnet:02x}:{number:02x}"
            own = [ip_address(f"10.20.{subnet}.{number}")]
            own += [ip_address(f"fd20:{subnet}::{number}")] if self.dice.random() < 0.5 else []
            self.macs |= dict.fromkeys(own, mac)
            if subnet == 0 and number < 14:
                self.devices += own
                identifiers = [0x021B21FFFE200000 + number, self.dice.getrandbits(64)]
                unused: list[Address] = [IPv6Address("fd20::") + one for one in identifiers]
                self.unused += unused
                self.macs |= dict.fromkeys(unused, mac)

    def flow(self, devices: list[Address], peers: list[Address], ports: list[int]) -> Flow:
        device = self.dice.choice(devices)
        peer = self.dice.choice([one for one in peers if one.version == device.version and one != device])
        protocol = self.dice.choice(["tcp", "tcp", "udp"])
        return Flow(self.dice.random() < 0.5, device, peer, protocol, self.dice.choice(ports))

    def others(self) -> list[Address]:
        return [one for one in self.macs if one not in self.devices + self.unused + self.newcomers]

    def peers(self) -> list[Address]:
        neighbours = [one + 100 for one in self.others()]
        return self.others() + neighbours + ELSEWHERE + [one for one in self.devices if one.version == 4]

    def capture(self, lab: Lab, days: list[list[Packet]], announced: list[Address], end: float) -> None:
        captured = []
        for day, own in enumerate(days):
            all_frames = [frames.announcement(self.macs[one], one) for one in announced]
            for packet in own:
                ends = (self.macs.get(one.address, ROUTER_MAC) for one in (packet.source, packet.destination))
                all_frames.append(frames.in_ethernet(next(ends), next(ends), packet.data))
            captured += [
                pcap.Frame(day * pcap.DAY + at // 200, at % 200 * 5_000_000, len(one), one)
                for at, one in enumerate(all_frames)
            ]
        lab.ingest(pcap.write(lab.folder / f"{time.monotonic_ns()}.pcap", pcap.ending_at(captured, end)))

    def passes(self, router: Filter, flow: Flow) -> bool:
        call_and_answer = flow.packets()[:2]
        return all(router(one._replace(sender=self.macs.get(one.source.address, ""))) for one in call_and_answer)


def includes(service: str, flow: Flow) -> bool:
    protocol, _, ports = service.partition(" ")
    first, _, last = ports.partition("-")
    return protocol == flow.protocol and int(first) <= flow.port <= int(last or first)


def is_among(address: Address, prefixes: list[str]) -> bool:
    return any(address in ip_network(prefix) for prefix in prefixes)


def is_open(table: Any, flow: Flow) -> bool:
    """The verdict of the flow's only row and column."""
    [row] = [one for one in table["rows"] if is_among(flow.peer, one["prefixes"])]
    [cell] = [
        cell
        for column, cell in zip(table["columns"], row["cells"], strict=True)
        if (column["direction"], column["family"]) == (flow.direction, f"ipv{flow.peer.version}")
        and any(includes(service, flow) for service in column["services"])
    ]
    return bool(cell["state"] == "open" or is_among(flow.peer, cell["hosts"]))


def unlisted(lab: Lab, policy: str, flows: list[Flow]) -> list[Flow]:
    rows = lab.ask(f"policies blocked {policy}")

    def is_listed(flow: Flow) -> bool:
        # The rules of either end may stop a call between two devices.
        sides = [(flow.direction, flow.peer), ("inbound" if flow.is_outbound else "outbound", flow.device)]
        return any(
            row["direction"] == direction and str(peer) in row["peers"] and includes(row["service"], flow)
            for row, (direction, peer) in itertools.product(rows, sides)
        )

    return [flow for flow in flows if not is_listed(flow)]


def check_listings(lab: Lab, policy: str) -> None:
    """Only nft's listing of the rules in force confirms a loaded policy."""

    def confirm() -> int:
        listing = lab.write("listing.txt", run("nft list ruleset"))
        return attempt(lab.command(f"policies confirm {policy} --site local --loaded {listing}")).returncode

    # iptables leaves its own tables after the checks with Suricata.
    [table] = (line for line in run("nft list tables").splitlines() if "wardmesh" in line)
    rules = lab.export(policy, "nftables")
    for fault in (f"add {table} {{ flags dormant; }}", f"flush {table}"):
        run("nft -f -", fault)
        assert confirm() == 6, f"{policy} is confirmed after: nft {fault}"
        run("nft -f -", rules)
        assert confirm() == 0


def recorded(lab: Lab, seed: int) -> tuple[Hospital, list[Flow]]:
    """Starts a node with a random hospital's history. Returns the hospital, and flows to try."""
    hospital = Hospital(random.Random(seed))
    dice, known = hospital.dice, hospital.devices + hospital.others()
    usual = [hospital.flow(hospital.devices, hospital.others() + ELSEWHERE, USED_PORTS) for _ in range(14)]
    lab.forget()
    days = [[packet for flow in usual for packet in flow.packets()] for _ in range(DAYS)]
    hospital.capture(lab, days, known, time.time() - pcap.DAY)
    lab.ask(f"devices label --class lab-analyser {' '.join(str(one) for one in hospital.devices if one.version == 4)}")
    for subnet, zone in enumerate(ZONES):
        for prefix in (f"10.20.{subnet}.0/24", f"fd20:{subnet}::/64"):
            if dice.random() < 0.7:
                lab.ask(f"networks set {prefix} --site local --zone {zone}")
    devices = hospital.devices * 2 + hospital.unused
    return hospital, usual + [hospital.flow(devices, hospital.peers(), PORTS) for _ in range(FLOWS)]


def check_hospital(lab: Lab, router: Filter, seed: int) -> None:
    hospital, flows = recorded(lab, seed)
    known = hospital.devices + hospital.others()
    newcomers = [hospital.flow(hospital.newcomers, hospital.peers(), PORTS) for _ in range(FLOWS // 4)]
    assert all(hospital.passes(router, flow) for flow in flows + newcomers), "blocked without rules"
    blocked = {}
    for policy, flags in POLICIES.items():
        lab.ask(f"policies learn {policy} {flags}")
        table = lab.approve(policy)["sites"][0]["reach"]
        own = flows + newcomers if policy.startswith("network") else flows
        with lab.nftables(policy):
            verdicts = {flow: hospital.passes(router, flow) for flow in own}
            check_listings(lab, policy)
        wrong = [(flow, passes) for flow, passes in verdicts.items() if passes != is_open(table, flow)]
        assert not wrong, f"seed {seed}, {policy}: {len(wrong)} verdicts differ from their cells, as {wrong[:5]}"
        blocked[policy] = [flow for flow, passes in verdicts.items() if not passes]
        assert {flow.peer.version for flow in blocked[policy]} == {4, 6} and len(blocked[policy]) < len(verdicts)

    calls = [flow.packets()[0] for flow in dict.fromkeys(itertools.chain(*blocked.values()))]
    time.sleep(2 + len(calls) // 200)
    hospital.capture(lab, [calls], known + hospital.unused + hospital.newcomers, time.time())
    for policy, own in blocked.items():
        # A network policy is for routers, which never see a call within the subnet.
        routed = [flow for flow in own if not (policy.startswith("network") and is_among(flow.peer, SUBNET_0))]
        missing = unlisted(lab, policy, routed)
        assert not missing, f"seed {seed}, {policy}: {len(missing)} of {len(own)} are not listed, as {missing[:5]}"
    counts = ", ".join(f"{policy} {len(own)}" for policy, own in blocked.items())
    print(f"seed {seed}: of {len(flows)} flows, each has its cell's verdict; blocked and listed: {counts}")


def check(lab: Lab) -> None:
    with packets.router() as router:
        for seed in SEEDS:
            check_hospital(lab, router, seed)
