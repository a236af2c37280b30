"""Evaluates Cisco's IPv4 access lists: the first match decides, and the rest is denied."""

import re
from ipaddress import IPv4Address, IPv4Network, IPv6Address

from packets import ACK, RST, SYN, Filter, Packet

END = r"(any|host \S+|[\d.]+ [\d.]+)(?: (?:eq|range) (\d+)(?: (\d+)(?![\d.]))?)?"
ENTRY = re.compile(rf"(permit|deny) (\w+) {END} {END}(?: (established|match-all [+-]ack \+syn|echo))?")


def covers(hosts: str, address: IPv4Address | IPv6Address) -> bool:
    if hosts == "any" or hosts.startswith("host "):
        return hosts in ("any", f"host {address}")
    network, wildcard = hosts.split()
    return address in IPv4Network((network, 32 - int(IPv4Address(wildcard)).bit_length()))


def permits(entries: list[str], packet: Packet) -> bool:
    conditions = {
        None: True,
        "established": bool(packet.flags & (ACK | RST)),
        "match-all +ack +syn": packet.flags & (ACK | SYN) == ACK | SYN,
        "match-all -ack +syn": packet.flags & (ACK | SYN) == SYN,
        "echo": False,
    }
    for entry in entries:
        parsed = ENTRY.fullmatch(entry)
        assert parsed, f"unknown syntax: {entry}"
        action, protocol, *ends, condition = parsed.groups()
        sides = zip((ends[:3], ends[3:]), (packet.source, packet.destination), strict=True)
        is_between = all(
            covers(hosts, end.address) and (not first or int(first) <= end.port <= int(last or first))
            for (hosts, first, last), end in sides
        )
        if protocol in ("ip", packet.protocol) and is_between and conditions[condition]:
            return bool(action == "permit")
    return False


def named_lists(text: str) -> list[list[str]]:
    """The IPv4 lists of `cisco-acl`: that for packets from the devices, then that for packets to them."""
    bodies = re.findall(r"^ip access-list extended \w+\n((?: .*\n)+)", text, re.MULTILINE)
    return [[line.strip() for line in body.splitlines() if not line.startswith(" remark ")] for body in bodies]


def enforcing(form: str, text: str, devices: list[str]) -> Filter:
    """A switch with an export in force. Downloadable lists see only what the devices send."""
    if form == "cisco-acl":
        sent, received = named_lists(text)
    else:
        sent = text.splitlines() if form == "ise-dacl" else re.findall(r'"ip:inacl#\d+=(.*)"', text)
        received = ["permit ip any any"]

    def passes(packet: Packet) -> bool:
        sides = [(sent, packet.source), (received, packet.destination)]
        return all(permits(entries, packet) for entries, end in sides if str(end.address) in devices)

    return passes
