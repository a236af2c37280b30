"""A first-match model of a firewall with named rules and objects, and readers of what Aerleon renders for one."""

import re
from dataclasses import dataclass, field
from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import NamedTuple
from xml.etree import ElementTree

from packets import Packet

Network = IPv4Network | IPv6Network


class Service(NamedTuple):
    protocol: str
    first: int
    last: int


class Rule(NamedTuple):
    """Its addresses and services are names of objects. Without any, it matches all."""

    name: str
    allows: bool
    sources: list[str]
    destinations: list[str]
    services: list[str]


@dataclass
class Firewall:
    rules: list[Rule] = field(default_factory=list)
    networks: dict[str, list[Network]] = field(default_factory=dict)
    services: dict[str, list[Service]] = field(default_factory=dict)

    def decider(self, packet: Packet) -> Rule | None:
        """The first rule that matches a connection's first packet. Without one, the connection is denied."""

        def matches(rule: Rule) -> bool:
            ends = [(rule.sources, packet.source.address), (rule.destinations, packet.destination.address)]
            services = (one for name in rule.services for one in self.services[name])
            return all(
                not names or any(address in network for name in names for network in self.networks[name])
                for names, address in ends
            ) and (
                not rule.services
                or any(own == packet.protocol and first <= packet.destination.port <= last for own, first, last in services)
            )

        return next(filter(matches, self.rules), None)

    def merged(self, export: "Firewall") -> "Firewall":
        """With the export's rules first. A rule or object of the same name is replaced, as on the equipment."""
        names = {rule.name for rule in export.rules}
        rules = export.rules + [rule for rule in self.rules if rule.name not in names]
        return Firewall(rules, self.networks | export.networks, self.services | export.services)

    def without(self, export: "Firewall") -> "Firewall":
        names = {rule.name for rule in export.rules}
        return Firewall(
            [rule for rule in self.rules if rule.name not in names],
            {name: one for name, one in self.networks.items() if name not in export.networks},
            {name: one for name, one in self.services.items() if name not in export.services},
        )


def service(protocol: str, ports: str) -> Service:
    first, *last = map(int, re.split("[- ]", ports))
    return Service(protocol, first, last[0] if last else first)


def palo_alto(text: str) -> Firewall:
    root, firewall = ElementTree.fromstring(text), Firewall()
    assert not root.findall(".//vsys/entry/application/entry"), "the export defines an application"
    for entry in root.findall(".//vsys/entry/address/entry"):
        firewall.networks[entry.attrib["name"]] = [ip_network(entry.findtext("ip-netmask", ""))]
    for entry in root.findall(".//address-group/entry"):
        members = (firewall.networks[one.text or ""] for one in entry.iter("member"))
        firewall.networks[entry.attrib["name"]] = [network for member in members for network in member]
    for entry in root.findall(".//vsys/entry/service/entry"):
        [protocol] = entry.findall("protocol/*")
        ranges = protocol.findtext("port", "").split(",")
        firewall.services[entry.attrib["name"]] = [service(protocol.tag, ports) for ports in ranges]
    for entry in root.findall(".//security/rules/entry"):
        sources, destinations, services, applications = (
            [one.text or "" for one in entry.findall(f"{part}/member") if one.text != "any"]
            for part in ("source", "destination", "service", "application")
        )
        # The applications are ping and tunnels, which no TCP or UDP packet matches.
        firewall.services |= {name: [] for name in applications}
        allows = entry.findtext("action") == "allow"
        firewall.rules.append(Rule(entry.attrib["name"], allows, sources, destinations, applications or services))
    return firewall


def aruba(text: str) -> Firewall:
    firewall = Firewall()
    for name, body in re.findall(r"^netdestination6? (\S+)\n((?: .*\n)+)", text, re.MULTILINE):
        firewall.networks[name] = [ip_network("/".join(line.split()[1:])) for line in body.splitlines()]
    rule = r"^  (?:ipv6 )?(?:any|alias (\S+)) (?:any|alias (\S+)) (\w+) ?([\d ]*) (permit|deny)$"
    for number, (source, destination, protocol, ports, action) in enumerate(re.findall(rule, text, re.MULTILINE)):
        name = f"{source}{destination} {number}"
        firewall.services[name] = [service(protocol, ports)] if ports else []
        sources, destinations = ([one] if one else [] for one in (source, destination))
        firewall.rules.append(Rule(name, action == "permit", sources, destinations, [name] * (protocol != "any")))
    return firewall
