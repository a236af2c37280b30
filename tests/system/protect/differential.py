"""The simulator, nftables and inline Suricata must agree on 1,000 random flows under random policies."""

import itertools
import json
import random

from clinical import ENDPOINT, Flow, answered
from lab import DEVICE, PEER, Lab, run, wait_for

SEEDS = [21, 22, 23]
FLOWS = 1000
PORTS = [22, 53, 80, 123, 442, 443, 444, 2575, 5000, 5005, 5010, 5011, 24000]
RANGES = ["22", "443", "1-1023", "443-444", "5000-5010", "5005-24000", "2575"]
HOSTS = [f"10.9.{net}.{host}" for net in (0, 1, 2) for host in (3, 4, 129, 200)]
HOSTS += [f"fd09:{net}::{host}" for net in (1, 2, 3) for host in (3, 4, 129, 200)]
PEERS = ["role:few", "role:many", "any", "10.9.0.0/23", "10.9.2.128/25", "fd09:2::/31", *HOSTS[::7]]


def policy(seed: int) -> str:
    dice = random.Random(seed)
    entries = []
    for _ in range(16):
        protocol = dice.choice(["tcp", "tcp", "tcp", "udp", "udp", "icmp", "47", None])
        entries.append({
            "action": dice.choice(["allow", "allow", "deny"]),
            "direction": dice.choice(["inbound", "outbound"]),
            "peer": dice.choice(PEERS),
            "protocol": protocol,
            "ports": dice.choice([*RANGES, None]) if protocol in ("tcp", "udp") else None,
            "family": dice.choice([None, None, None, "ipv4", "ipv6"]),
        })
    # More addresses than fit in one Suricata rule.
    many = [f"{net}{host}" for net in ("10.9.0.", "10.9.1.", "fd09:1::", "fd09:3::") for host in range(1, 250, 2)]
    entries.append({"action": "allow", "direction": "inbound", "peer": "role:many", "protocol": "tcp"})
    bindings = {"local": {"role:few": dice.sample(HOSTS, 6), "role:many": many}}
    default = "allow" if seed % 3 == 0 else "deny"
    return json.dumps({"class": "lab-analyser", "default": default, "entries": entries, "bindings": bindings})


def blocked(lab: Lab, flows: list[Flow]) -> set[Flow]:
    outbound, inbound = [one for one in flows if one[0] in DEVICE], [one for one in flows if one[1] in DEVICE]
    answers = answered(lab.device, outbound) + answered(lab.peer, inbound)
    return {flow for flow, answer in zip(outbound + inbound, answers, strict=True) if not answer}


def simulated(lab: Lab, definition: str) -> set[Flow]:
    lab.ask(f"policies set random --file {lab.write('random.json', definition)}")
    found = set()
    for one in lab.approve("random")["blocked"]:
        ends = (one["address"], one["peer"]) if one["direction"] == "outbound" else (one["peer"], one["address"])
        if one["peer"] in HOSTS:
            found.add((*ends, one["protocol"], one["port"]))
    return found


def check(lab: Lab) -> None:
    run(f"{lab.peer} ip -batch -", "".join(f"address add {host} dev lo\n" for host in HOSTS))
    run("ip -batch -", f"route add 10.9.0.0/16 via {PEER[0]}\nroute add fd09::/16 via {PEER[1]}\n")
    for host, addresses in [(lab.device, DEVICE), (lab.peer, HOSTS)]:
        lab.start(f"{host} {ENDPOINT} serve {','.join(addresses)} {','.join(map(str, PORTS))}", "ready")
    pairs = [pair for host in HOSTS for pair in itertools.permutations([host, DEVICE[":" in host]])]
    every = [(one, other, protocol, port) for one, other in pairs for protocol in ("tcp", "udp") for port in PORTS]
    flows = random.Random(SEEDS[0]).sample(every, FLOWS)
    with lab.recording():
        assert not blocked(lab, flows)
    ordinary = {flow for flow in flows if flow[3] not in (53, 123)}
    wait_for("all flows", lambda: simulated(lab, '{"class": "lab-analyser"}') >= ordinary)
    for seed in SEEDS:
        expected = simulated(lab, policy(seed))
        assert 0 < len(expected) < FLOWS
        for engine in (lab.nftables, lab.suricata):
            with engine("random"):
                different = blocked(lab, flows) ^ expected
            assert not different, f"seed {seed}, {engine.__name__}: {len(different)}, as {sorted(different)[:9]}"
        print(f"seed {seed}: all three block the same {len(expected)} of {FLOWS} flows")
