"""Assigns the rows and findings of one period's answers to the hosts of the truth."""

from dataclasses import dataclass
from typing import Any

from product import Answers
from truth import HOSTS, SERVICE, UNITS, Host, autoconfigured


def macs(host: Host) -> set[str]:
    return {host.mac(vlan) for vlan in host.vlans}


def addresses(host: Host, period: int) -> set[str]:
    further_ports = (f"10.20.{vlan}.{host.number}" for vlan in host.vlans[1:])
    link_local = (autoconfigured("fe80::", mac) for mac in macs(host))
    return {host.address(period), host.ipv6(), *further_ports, *link_local}


def owners(row: Any, period: int) -> list[Host]:
    """A unit owns each row with its serial number, and the service each with its address, beside any other owner."""
    units = [unit for unit in UNITS if unit.serial == row["serial"]]
    service = [SERVICE] if SERVICE.address() in row["ips"] else []
    return list(dict.fromkeys([*addressees(row, period), *units, *service]))


def addressees(row: Any, period: int) -> list[Host]:
    """The hosts whose MAC addresses a row has. Without any, the latest holders of its IP addresses."""
    if row["macs"]:
        return [host for host in HOSTS if macs(host) & set(row["macs"])]
    for earlier in range(period, 0, -1):
        if holders := [host for host in HOSTS if addresses(host, earlier) & set(row["ips"])]:
            return holders
    return []


@dataclass(frozen=True)
class Inventory:
    period: int
    answers: Answers
    previous: "Inventory | None"

    def rows(self, host: Host) -> list[Any]:
        return [row for row in self.answers.devices if host in owners(row, self.period)]

    def ghosts(self) -> list[Any]:
        """Rows of no host."""
        return [row for row in self.answers.devices if not owners(row, self.period)]

    def software(self, host: Host) -> list[Any]:
        return [entry for row in self.rows(host) for entry in self.answers.others[f"devices software {row['id']}"]]

    def subjects(self, finding: Any) -> list[Host]:
        return [host for host in HOSTS if any(row["id"] in finding["devices"] for row in self.rows(host))]

    def false_findings(self) -> list[Any]:
        """A finding is true only if the truth expects its rule for each host that it names."""

        def is_true(finding: Any) -> bool:
            hosts = self.subjects(finding)
            return bool(hosts) and all(finding["rule"] in host.findings for host in hosts)

        return [finding for finding in self.answers.findings if not is_true(finding)]
