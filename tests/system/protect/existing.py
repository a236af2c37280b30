"""Puts each format at each level in front of a hospital's own random rules, as its header says.

No packet may pass that did not pass before, the hospital's rule must still decide on each one that does, and the
rollback must restore its rules. nftables is real, and the other equipment is a first-match model.
"""

import random
import re
from collections import Counter
from ipaddress import ip_network
from typing import Any

import acl
import aclgen
import equipment
import packets
import reach
from equipment import Firewall, Rule, Service
from lab import Lab, attempt, run
from packets import Filter
from reach import Flow, Hospital

SEEDS = [41, 42]
OWN_RULES = 17
NETWORKS = ["10.20.0.0/24", "10.20.0.0/22", "10.20.3.0/24", "10.20.4.0/23", "10.0.0.0/8", "fd20::/64", "fd20::/16"]
# Names that a hospital which also uses Aerleon has.
SERVICES = {"any-tcp": Service("tcp", 0, 65535), "any-udp": Service("udp", 0, 65535), "low": Service("tcp", 1, 1023)}
SERVICES |= {"service-smb-tcp": Service("tcp", 445, 445), "hl7": Service("tcp", 2575, 2575)}
# These replace a list, so their headers limit them to equipment that has none.
ONLY_LIST = {
    "cisco-acl": "only to an interface that has no list of your own",
    "aerleon": "only to an interface that has no list of your own",
    "radius-dacl": "only where neither denies anything",
    "ise-dacl": "only where neither denies anything",
    "mud": "only to devices that have neither",
}


def own_rules(dice: random.Random) -> Firewall:
    firewall = Firewall([], {one: [ip_network(one)] for one in NETWORKS}, {name: [one] for name, one in SERVICES.items()})
    for number in range(1, OWN_RULES + 1):
        source = dice.choice(NETWORKS)
        destination = dice.choice([one for one in NETWORKS if (":" in one) == (":" in source)])
        ends = [[one] if dice.random() < 0.8 else [] for one in (source, destination)]
        firewall.rules.append(Rule(str(number), dice.random() < 0.6, ends[0], ends[1], [dice.choice(list(SERVICES))]))
    return firewall


def as_nftables(own: Firewall) -> str:
    def line(rule: Rule) -> str:
        sides = [("saddr", one) for one in rule.sources] + [("daddr", one) for one in rule.destinations]
        protocol, first, last = SERVICES[rule.services[0]]
        addresses = " ".join(f"{'ip6' if ':' in one else 'ip'} {side} {one}" for side, one in sides)
        return f"{addresses} {protocol} dport {first}-{last} {'accept' if rule.allows else 'drop'}"

    # The marker of `packets.router` must always return.
    rules = ["ip saddr 198.18.0.1 accept", "ct direction reply accept", *map(line, own.rules), "drop"]
    return "table inet own {\nchain forward {\ntype filter hook forward priority 0;\n" + "\n".join(rules) + "\n}\n}\n"


def as_ios(own: Firewall) -> list[str]:
    def end(names: list[str]) -> str:
        return " ".join(f"{ip_network(one).network_address} {ip_network(one).hostmask}" for one in names) or "any"

    entries = ["permit tcp any any established"]
    for rule in (one for one in own.rules if ":" not in "".join(one.sources + one.destinations)):
        protocol, first, last = SERVICES[rule.services[0]]
        action = "permit" if rule.allows else "deny"
        entries.append(f"{action} {protocol} {end(rule.sources)} {end(rule.destinations)} range {first} {last}")
    return entries


def in_firewall(own: Firewall, export: Firewall, verdicts: dict[Flow, bool]) -> None:
    loaded = own.merged(export)
    for flow, is_open in verdicts.items():
        call = flow.packets()[0]
        before, after = own.decider(call), loaded.decider(call)
        assert after == before if is_open else after in export.rules and after and not after.allows, (flow, after)
    assert loaded.without(export) == own


def in_ios(own: list[str], text: str, verdicts: dict[Flow, bool]) -> None:
    bodies = re.findall(r"^! Before your own entries in the ipv4 .*\n((?: .*\n)*)", text, re.MULTILINE)
    sent, received = ([line.strip() for line in body.splitlines() if "remark" not in line] for body in bodies)
    assert "access-list" not in text, "the hospital's lists stay as they are, and the rollback binds them again"
    for flow, is_open in verdicts.items():
        if flow.peer.version == 4:
            call, answer = flow.packets()[:2]
            for packet, entries in zip((call, answer), (sent, received) if flow.is_outbound else (received, sent), strict=True):
                before, after = acl.permits(own, packet), acl.permits(entries + own, packet)
                assert after <= before and (after == before or not is_open), (flow, packet)
                assert is_open or not after or packet is answer or flow.protocol == "udp", flow


def in_nftables(lab: Lab, router: Filter, hospital: Hospital, policy: str, verdicts: dict[Flow, bool]) -> int:
    """Returns the number of flows that only the hospital's rules stop."""
    before = {flow: hospital.passes(router, flow) for flow in verdicts}
    listing = run("nft --stateless list ruleset")
    with lab.nftables(policy):
        wrong = [flow for flow, is_open in verdicts.items() if hospital.passes(router, flow) != (before[flow] and is_open)]
    assert not wrong and run("nft --stateless list ruleset") == listing, wrong[:5]
    return sum(is_open and not before[flow] for flow, is_open in verdicts.items())


def confirmed(lab: Lab, policy: str, listing: str) -> Any:
    """The format that a listing is confirmed as, or `None` if it is refused."""
    done = attempt(lab.command(f"policies confirm {policy} --site local --loaded {lab.write('listing.txt', listing)}"))
    assert done.returncode in (0, 6), done
    return None if done.returncode else lab.ask(f"policies get {policy}")["sites"][0]["deployed_format"]


def check_policy(lab: Lab, router: Filter, hospital: Hospital, own: Firewall, policy: str, flows: list[Flow]) -> int:
    table = lab.approve(policy)["sites"][0]["reach"]
    verdicts = {flow: reach.is_open(table, flow) for flow in flows}
    rendered, _ = aclgen.render(lab, lab.export(policy, "aerleon-stateful"))
    in_firewall(own, equipment.palo_alto(rendered[".xml"]), verdicts)
    in_firewall(own, equipment.aruba(rendered[".aacl"]), verdicts)
    preceding = attempt(lab.command(f"policies export {policy} --site local --format cisco-acl --precede --enforce"))
    if preceding.returncode:
        assert policy.startswith("network-") and "use the format aerleon-stateful" in preceding.stderr, preceding
    else:
        in_ios(as_ios(own), preceding.stdout, verdicts)
    # Only `pass` would keep a packet from the hospital's own signatures, and Suricata forwards nothing by itself.
    assert {line.split()[0] for line in lab.export(policy, "suricata").splitlines()} == {"#", "drop"}
    for form, limit in ONLY_LIST.items():
        done = attempt(lab.command(f"policies export {policy} --site local --format {form} --enforce"))
        assert done.returncode == 6 or limit in done.stdout + done.stderr, (form, done)

    routers, _ = aclgen.render(lab, lab.export(policy, "aerleon"))
    for listing, form in ((rendered[".xml"], "aerleon-stateful"), (rendered[".aacl"], "aerleon-stateful"), (routers[".acl"], "aerleon")):
        assert confirmed(lab, policy, listing) == form, (policy, listing[-600:])
        assert not confirmed(lab, policy, listing[: listing.rindex("deny")]), (policy, listing[-600:])
    return in_nftables(lab, router, hospital, policy, verdicts)


def check(lab: Lab) -> None:
    with packets.router() as router:
        for seed in SEEDS:
            hospital, flows = reach.recorded(lab, seed)
            # Only nftables knows a device by its MAC address, and a router does not see a call within a subnet.
            flows = [one for one in flows if one.device in hospital.devices and not reach.is_among(one.peer, reach.SUBNET_0)]
            kept = Counter[str]()
            for policy, flags in reach.POLICIES.items():
                own = own_rules(hospital.dice)
                lab.ask(f"policies learn {policy} {flags}")
                run("nft -f -", as_nftables(own))
                kept[policy] = check_policy(lab, router, hospital, own, policy, flows)
                run("nft delete table inet own")
            assert all(kept.values()), f"the hospital's rules decided nothing: {kept}"
            print(f"seed {seed}: of {len(flows)} flows, these stay denied although the policy allows them: {dict(kept)}")
