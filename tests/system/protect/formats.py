"""Gives the formats that cannot be loaded here to cisco-acl, FreeRADIUS, Aerleon and yanglint."""

import importlib
import ipaddress
import json
import re

import acl
import aclgen
import differential
import feeds
from clinical import PATCH, POLICY
from lab import DEVICE, PEER, SHARED_DATA, SURICATA, Lab, attempt, run, stop

YANG = SHARED_DATA / "mud-yang"
# Aerleon's targets differ most on entries without ports.
PORTLESS = {
    "class": "lab-analyser",
    "entries": [
        {"action": "allow", "direction": direction, "peer": peer, "protocol": protocol}
        for direction, protocol in [("inbound", "icmp"), ("outbound", "udp"), ("outbound", "47")]
        for peer in PEER
    ],
}
RADIUS = """client lo {\nipaddr = 127.0.0.1\nsecret = test\n}
modules {\nfiles {\nfilename = ${confdir}/users\n}\n}
server default {\nlisten {\ntype = auth\nipaddr = 127.0.0.1\nport = 18120\n}\nauthorize {\nfiles\n}\n}
"""


def parse_ipv4(entries: list[str]) -> None:
    """The parser skips lines that it does not understand, so each must come back unchanged."""
    text = "\n ".join(["ip access-list extended A", *entries])
    parsed = importlib.import_module("cisco_acl").Acl(text, platform="ios", port_nr=True).items
    assert [item.line.replace(" gre ", " 47 ").replace(" igmp ", " 2 ").replace(" esp ", " 50 ").replace(" ahp ", " 51 ") for item in parsed] == entries


def cisco(_: Lab, text: str) -> None:
    lists = acl.named_lists(text)
    assert len(lists) == 2
    for entries in lists:
        parse_ipv4(entries)


def cisco_preceding(_: Lab, text: str) -> None:
    """Each entry must name a covered device, so that the site's own entries decide for all other hosts."""
    bodies = re.findall(r"^! Before your own entries in the ipv4 .*\n((?: .*\n)*)", text, re.MULTILINE)
    assert len(bodies) == 2 and any(bodies) and "access-list" not in text
    for entries in ([line.strip() for line in body.splitlines()] for body in bodies):
        parse_ipv4([entry.replace(" match-all -ack +syn", "") for entry in entries])
        rules = [entry for entry in entries if not entry.startswith("remark ")]
        assert all(rule.startswith("deny ") and f" host {DEVICE[0]} " in f"{rule} " for rule in rules), rules


def parse_downloadable(entries: list[str]) -> None:
    assert entries
    # The parser has no syntax for TCP flags.
    parse_ipv4([entry.replace(" match-all +ack +syn", "") for entry in entries])


def ise(_: Lab, text: str) -> None:
    parse_downloadable(text.splitlines())
    assert all(entry.split()[2] == "any" for entry in text.splitlines()), "ISE needs the source any"


def radius(lab: Lab, text: str) -> None:
    lab.write("radius/radiusd.conf", RADIUS)
    lab.write("radius/users", f"device Auth-Type := Accept\n{text}")
    server = lab.start(f"freeradius -X -d {lab.folder}/radius", "ready to process")
    reply = run("radclient -x 127.0.0.1:18120 auth test", "User-Name=device,User-Password=x")
    stop(server)
    sent, received = (re.findall(r'Cisco-AVPair \+?= "(.*)"', one) for one in (text, reply))
    assert sent and sent == received
    parse_downloadable([pair.split("=")[1] for pair in sent if pair.startswith("ip:")])


def edl(_: Lab, text: str) -> None:
    assert [str(ipaddress.ip_address(line)) for line in text.splitlines()] == DEVICE


def mud(lab: Lab, text: str) -> None:
    if not lab.has(YANG, "MUD validation"):
        return
    modules = " ".join(str(next(YANG.glob(f"ietf-{name}@*"))) for name in ("mud", "acldns", "access-control-list"))
    run(f"yanglint -p {YANG} -F ietf-access-control-list:* -t config {modules} {lab.write('mud.json', text)}")


def nftables(_: Lab, text: str) -> None:
    run("nft --check -f -", text)


def suricata(lab: Lab, text: str) -> None:
    files = f"-c {lab.write('suricata.yaml', SURICATA)} -S {lab.write('checked.rules', text)} -l {lab.folder}"
    run(f"suricata -T --init-errors-fatal {files}")


# By the arguments of --format.
CHECKERS = {
    "cisco-acl": cisco,
    "cisco-acl --precede": cisco_preceding,
    "radius-dacl": radius,
    "ise-dacl --max-entries 2000": ise,
    "aerleon": aclgen.stateless,
    "aerleon-stateful": aclgen.stateful,
    "edl": edl,
    "mud": mud,
}
# These go before the site's own rules, so they cannot monitor.
PRECEDING = ("cisco-acl --precede", "aerleon-stateful")


def modes(form: str) -> list[str]:
    return ["--enforce"] if form in PRECEDING else ["", "--enforce"]


def is_inexpressible(lab: Lab, name: str, form: str) -> bool:
    """Whether entries before the site's own are refused, as for a patch with IPv6 addresses."""
    return form == "cisco-acl --precede" and "IPv6 list" in attempt(
        lab.command(f"policies export {name} --site local --format {form} --enforce")
    ).stderr


def combined(lab: Lab) -> None:
    checkers = {**CHECKERS, "nftables": nftables, "suricata": suricata}
    for form in sorted(checkers.keys() - {"aerleon", "edl", "mud"}):
        for flags in modes(form):
            done = attempt(lab.command(f"policies combine --site local --device {DEVICE[0]} --format {form} {flags}"))
            assert not done.returncode and all(name in done.stdout + done.stderr for name in (POLICY, PATCH)), done
            checkers[form](lab, done.stdout)
    print("the combined exports pass their checkers")


def check(lab: Lab) -> None:
    combined(lab)
    lab.ask(f"policies set portless --file {lab.write('portless.json', json.dumps(PORTLESS))}")
    lab.approve("portless")
    differential.simulated(lab, differential.policy(differential.SEEDS[1]))
    for name in (policy["name"] for policy in lab.ask("policies list")):
        for form, checker in CHECKERS.items():
            if is_inexpressible(lab, name, form):
                assert name in (PATCH, "random"), name
                continue
            for flags in modes(form):
                # The random policy exceeds a RADIUS packet.
                if (name, form) != ("random", "radius-dacl"):
                    checker(lab, lab.export(name, form, flags))
        print(f"{name}: the exports pass their checkers")
    feeds.check(lab)
