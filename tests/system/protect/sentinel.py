"""Learns from the earlier captures of each IoT Sentinel device, and tests the policy and its forecast on the last."""

import json
import time
from pathlib import Path
from typing import Any, NamedTuple

import pcap
from lab import SHARED_DATA, Lab

CAPTURES = SHARED_DATA / "pcaps/iot-sentinel"
LEAST_ALLOWED = 0.85
PORTS = 65535


class Result(NamedTuple):
    flows: int
    # With names that follow the held-out DNS answers, and with the addresses that an export would have frozen.
    blocked: int
    blocked_frozen: int
    risks: list[str]
    open_ports: int


def observe(lab: Lab, folder: Path, frames: list[pcap.Frame]) -> None:
    lab.forget()
    lab.ingest(pcap.write(lab.folder / "sentinel.pcap", frames))
    mac = (folder / "expected/_iotdevice-mac.txt").read_text().strip()
    lab.ask(f"devices label {lab.rows('devices', mac=mac)[0]['id']} --model subject --reason test")


def simulate(lab: Lab, definition: Any) -> Any:
    lab.ask(f"policies set subject --file {lab.write('subject.json', json.dumps(definition))}")
    return lab.ask("policies simulate subject")


def frozen(definition: Any, bindings: dict[str, list[str]]) -> Any:
    """Turns names into roles that keep their present addresses."""
    roles = {peer: f"role:name-{at}" for at, peer in enumerate(bindings) if peer.startswith("dns:")}
    entries = [{**entry, "peer": roles.get(entry["peer"], entry["peer"])} for entry in definition["entries"]]
    bound = {roles.get(peer, peer): hosts for peer, hosts in bindings.items() if hosts}
    return {**definition, "entries": entries, "bindings": {"local": bound}}


def open_ports(definition: Any) -> int:
    """The TCP and UDP ports that the entries open to some peer, counted for each direction."""
    opened: set[tuple[str, str, int]] = set()
    for entry in definition["entries"]:
        for protocol in ("tcp", "udp"):
            if entry["action"] == "allow" and entry["protocol"] in (protocol, None):
                ports = [int(port) for port in (entry["ports"] or f"1-{PORTS}").split("-")]
                opened.update((entry["direction"], protocol, port) for port in range(ports[0], ports[-1] + 1))
    return len(opened)


def measure(lab: Lab, folder: Path) -> Result:
    # The captures are years old and up to months apart, so each moves to one of the last days.
    runs = sorted(pcap.read(path) for path in folder.glob("*.pcap"))
    *earlier, last = (pcap.ending_at(run, time.time() - (len(runs) - at) * pcap.DAY) for at, run in enumerate(runs))
    observe(lab, folder, [frame for run in earlier for frame in run])
    # Without inference, no role takes its hosts from the held-out traffic.
    definition = {**lab.ask("policies learn subject --model subject --level services")["definition"], "infer": {}}
    learned = lab.ask("policies simulate subject")["sites"][0]
    observe(lab, folder, last)
    results = [simulate(lab, one) for one in (definition, frozen(definition, learned["bindings"]))]
    following, fixed = (result["sites"][0] for result in results)
    risks = [risk["kind"] for risk in learned["forecast"]["risks"]]
    if not risks:
        for one in results[1]["blocked"]:
            print(f"{folder.name}: blocked without a warning: {json.dumps(one)}")
    return Result(following["flows"], following["blocked"], fixed["blocked"], risks, open_ports(definition))


def meets_targets(title: str, results: list[Result], blocked: list[int]) -> bool:
    flows = sum(one.flows for one in results)
    allowed = flows - sum(blocked)
    hit = [bool(one.risks) for one, count in zip(results, blocked, strict=True) if count]
    others = [bool(one.risks) for one, count in zip(results, blocked, strict=True) if not count]
    print(f"{title}: {allowed} of {flows} held-out flows allowed ({allowed / flows:.0%})")
    print(f"  warned: {sum(hit)} of {len(hit)} devices with a blocked flow, {sum(others)} of {len(others)} others")
    return all(hit) and 2 * sum(others) <= len(others)


def check(lab: Lab) -> None:
    if not lab.has(CAPTURES, "the forecast on IoT Sentinel's captures"):
        return
    results = []
    for folder in sorted(path for path in CAPTURES.iterdir() if path.is_dir()):
        results.append(one := measure(lab, folder))
        print(
            f"{folder.name:20} {one.flows:3} flows, {one.blocked:2} blocked, {one.blocked_frozen:2} when frozen,",
            f"{one.open_ports} open ports, risks: {', '.join(one.risks) or 'none'}",
        )
    verdicts = [
        meets_targets("policies", results, [one.blocked for one in results]),
        meets_targets("frozen addresses", results, [one.blocked_frozen for one in results]),
    ]
    counts = sorted(one.open_ports for one in results)
    print(
        f"open ports beside DHCP, DNS and time: median {counts[len(counts) // 2]}, at most {counts[-1]};",
        f"'allow all' has {4 * PORTS:,}",
    )
    assert all(verdicts), "the forecast must warn for every device with a blocked flow, and at most half of the others"
    assert sum(one.blocked for one in results) <= (1 - LEAST_ALLOWED) * sum(one.flows for one in results)
