"""A sensor polls snmpsim with real switches' recordings, and net-snmp with v3. It sends nothing to another address."""

import re
import subprocess
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lab import PROGRAM, SHARED_DATA, Lab, run, stop, wait_for
from ports import announce, attachments

WALKS = SHARED_DATA / "snmp-walks"
SENSOR = PROGRAM.with_name("wardmesh-sensor")
BRIDGE = "1.3.6.1.2.1.17"
SWITCHES = 500
LOSSY, OVERLOADED = "127.0.9.3", "127.0.9.4"
# The first loses three requests in a row, and the second all but its first five.
LOSS = f"""table ip loss {{
  chain input {{
    type filter hook input priority 0;
    ip daddr {LOSSY} udp dport 161 numgen inc mod 1000 5-7 drop
    ip daddr {OVERLOADED} udp dport 161 numgen inc mod 1000 5-999 drop
  }}
}}
"""
# A pass_persist script that gives each poll another sysName, so that one agent stands for many switches.
NAMES = """while read -r command && [ -n "$command" ]; do
  [ "$command" = PING ] && echo PONG && continue
  read -r oid
  [ "$oid" = .1.3.6.1.2.1.1.5.0 ] && echo NONE && continue
  count=$((count + 1))
  printf '%s\\n' .1.3.6.1.2.1.1.5.0 string "sw-v3-$count"
done
"""


def column(walk: Path, prefix: str) -> dict[str, str]:
    rows = (line.split("|", 2) for line in walk.read_text().splitlines() if line.startswith(f"{prefix}."))
    return {oid[len(prefix) + 1 :]: bytes.fromhex(text).decode() if "x" in kind else text for oid, kind, text in rows}


def mac_of(arcs: list[str]) -> str:
    return bytes(map(int, arcs)).hex()


def recorded(walk: Path) -> dict[str, set[str]]:
    """The ports and access points that a recording lists for each MAC address."""
    interfaces = column(walk, f"{BRIDGE}.1.4.1.2")
    names = column(walk, "1.3.6.1.2.1.2.2.1.2") | {k: v for k, v in column(walk, "1.3.6.1.2.1.31.1.1.1.1").items() if v}
    places: dict[str, set[str]] = {}
    for index, port in (column(walk, f"{BRIDGE}.7.1.2.2.1.2") or column(walk, f"{BRIDGE}.4.3.1.2")).items():
        interface = interfaces.get(port, port)
        places.setdefault(mac_of(index.split(".")[-6:]), set()).add(names.get(interface, interface).strip())
    for index, point in column(walk, "1.3.6.1.4.1.14823.2.2.1.4.1.2.1.10").items():
        places.setdefault(mac_of(index.split(".")[:6]), set()).add(point)
    return places


def source(lab: Lab, targets: list[str], **secrets: str) -> str:
    files = "".join(f'{key}_file = "{lab.write(f"{key}-{value}", value)}"\n' for key, value in secrets.items())
    user = "" if "community" in secrets else 'user = "u"\n'
    return f'[[source]]\ntype = "snmp"\ntargets = {targets!r}\n{user}{files}'


@contextmanager
def polled(lab: Lab, sources: list[str], count: int) -> Iterator[dict[str, Any]]:
    """Runs a new sensor until each of its targets has been polled. Gives the results by address."""
    own = lab.folder / str(time.monotonic_ns())
    own.mkdir()
    identity = f'[identity]\ncertificate = "{own}/identity.pem"\nkey = "{own}/identity.pem"\n'
    identity += f'authority = "{own}/authority.pem"\n'
    configuration = lab.write("sensor.toml", f'{identity}[spool]\nfolder = "{own}/spool"\n{"".join(sources)}')
    token = lab.ask("token create --site local")["token"]
    run(f"{SENSOR} enroll --config {configuration} --server 127.0.0.1:4433 --name s{own.name} --token {token}")
    sensor = lab.start(f"{SENSOR} run --config {configuration}", "started")
    wait_for("the polls", lambda: len(lab.ask("networks switches")) == count, 300)
    yield {switch["address"]: switch for switch in lab.ask("networks switches")}
    stop(sensor)


def snmpsim(lab: Lab, folder: Path, addresses: list[str]) -> "subprocess.Popen[bytes]":
    endpoints = " ".join(f"--agent-udpv4-endpoint={address}:161" for address in addresses)
    command = f"snmpsim-command-responder --data-dir={folder} --cache-dir={lab.folder}/snmpsim {endpoints}"
    return lab.start(f"env SNMPSIM_ALLOW_ROOT=true PYTHONUNBUFFERED=1 {command}", f"endpoint {addresses[-1]}:161")


def recordings(lab: Lab) -> None:
    if not lab.has(WALKS, "recordings of real switches"):
        return
    walks = {f"127.0.1.{number}": walk for number, walk in enumerate(sorted(WALKS.glob("*.snmprec")), 1)}
    lab.forget()
    announce(lab, {mac for walk in walks.values() for mac in recorded(walk)})
    agents = snmpsim(lab, WALKS, list(walks))
    capture = lab.folder / "snmp.pcap"
    tcpdump = lab.start(f"tcpdump -Z root -U -i any -w {capture} not host 127.0.0.1 or udp dst port 161", "listening")
    sources = [source(lab, [address], community=walk.stem) for address, walk in walks.items()]
    with polled(lab, [*sources, source(lab, ["127.0.1.99"], community="none")], len(walks) + 1) as switches:
        for address, walk in walks.items():
            found, listed = attachments(lab, switch=address), recorded(walk)
            wrong = [mac for mac, one in found.items() if (one["port"] or one["access_point"]) not in listed[mac]]
            assert not wrong and len(found) == switches[address]["stations"], (walk, wrong, len(found), switches[address])
            print(f"polling: {walk.stem}: {len(found)} of {len(listed)} attached; {switches[address]['fault']}")
        counts = {walk.stem.split("-")[0]: switches[address]["stations"] for address, walk in walks.items()}
        assert counts["brocade"] == 0 and counts["arista"] >= 14 and counts["aruba"] >= 80, counts
        doctor = subprocess.run(lab.command("doctor").split(), capture_output=True, text=True, check=False)
        assert "(127.0.1.99) at local: no answer" in doctor.stdout, doctor.stdout
    stop(tcpdump)
    stop(agents)
    sent = set(re.findall(r"> ([\d.]+)\.\d+:", run(f"tcpdump -nr {capture} ip and not icmp")))
    assert sent == {*walks, "127.0.1.99"}, sent


def vlan_tables(lab: Lab) -> None:
    """Two switches have a bridge table for each VLAN. One stops answering in VLAN 20, and the other allows no VLAN."""
    folder = lab.folder / "vlans"
    folder.mkdir()
    switch = ["1.3.6.1.2.1.1.5.0|4|sw-ios", "1.3.6.1.2.1.31.1.1.1.1.107|4|Gi0/7"]
    states = [f"1.3.6.1.4.1.9.9.46.1.3.1.1.2.1.{vlan}|2|1" for vlan in (10, 20, 30)]
    tables = {
        "closed": states,
        "ios": [*switch, *states],
        "ios@10": [f"{BRIDGE}.1.4.1.2.7|2|107", f"{BRIDGE}.4.3.1.2.0.18.33.0.0.7|2|7"],
        "ios@20": [f"{BRIDGE}.1.4.1.2.8|2:delay|value=108,wait=100000", f"{BRIDGE}.4.3.1.2.0.18.33.0.0.8|2|8"],
    }
    for community, rows in tables.items():
        (folder / f"{community}.snmprec").write_text("".join(f"{row}\n" for row in rows))
    lab.forget()
    announce(lab, {"001221000007"})
    agent = snmpsim(lab, folder, ["127.0.1.1", "127.0.1.2"])
    sources = [source(lab, ["127.0.1.1"], community="ios"), source(lab, ["127.0.1.2"], community="closed")]
    with polled(lab, sources, 2) as switches:
        stopped = "stopped answering during the poll: check its load, SNMP rate limits and packet loss"
        closed = "no answer: allow the communities COMMUNITY@VLAN or the contexts vlan-VLAN"
        assert switches["127.0.1.1"]["fault"] == f"2 of 3 VLANs were not read. VLAN 20: {stopped}", switches
        assert switches["127.0.1.2"]["fault"] == f"3 of 3 VLANs were not read. VLAN 10: {closed}", switches
        place = attachments(lab)["001221000007"]
        assert (place["summary"], place["vlan"]) == ("sw-ios port Gi0/7", 10), place
    stop(agent)


def dropped_answers() -> int:
    """Datagrams that found the receive buffer of a socket full, other than the agent's."""
    sockets = [line.split() for line in Path("/proc/net/udp").read_text().splitlines()[1:]]
    return sum(int(fields[-1]) for fields in sockets if not fields[1].endswith(f":{161:04X}"))


def version_3(lab: Lab) -> None:
    """One agent with 100 stations answers on 500 addresses, and on two with packet loss."""
    lines = ["createUser u SHA-256 authpass1 AES privpass1", "rouser u priv"]
    lines.append(f"pass_persist -p 1 .1.3.6.1.2.1.1.5 /bin/sh {lab.write('names.sh', NAMES)}")
    # One socket queues the requests for all the switches.
    lines.append("[snmp] serverRecvBuf 4194304")
    for port in range(1, 101):
        lines.append(f"override .{BRIDGE}.7.1.2.2.1.2.20.0.18.33.0.0.{port} integer {port}")
        lines.append(f"override .{BRIDGE}.1.4.1.2.{port} integer {1000 + port}")
        lines.append(f'override .1.3.6.1.2.1.31.1.1.1.1.{1000 + port} octet_str "Gi0/{port}"')
    lab.forget()
    announce(lab, {"001221000007"})
    command = f"snmpd -f -Lo -C -I -ifXTable -c {lab.write('snmpd.conf', chr(10).join([*lines, '']))} 0.0.0.0:161"
    agent = lab.start(f"env SNMP_PERSISTENT_DIR={lab.folder}/snmpd MIBS= {command}", "net-snmp version")
    targets = [f"127.0.{2 + number // 250}.{1 + number % 250}" for number in range(SWITCHES)]
    sources = [
        source(lab, [*targets, LOSSY, OVERLOADED], auth_password="authpass1", privacy_password="privpass1"),
        source(lab, ["127.0.9.1"], auth_password="wrongpass", privacy_password="privpass1"),
        source(lab, ["127.0.9.2"], auth_password="authpass1", privacy_password="wrongpass"),
    ]
    run("nft -f -", LOSS)
    began = time.monotonic()
    with polled(lab, sources, SWITCHES + 4) as switches:
        print(f"polling: {SWITCHES} switches with 100 addresses each in {time.monotonic() - began:.0f} s")
        results = Counter((switches[one]["stations"], switches[one]["fault"]) for one in targets)
        assert results == {(100, None): SWITCHES}, results
        assert dropped_answers() == 0
        assert (switches[LOSSY]["stations"], switches[LOSSY]["fault"]) == (100, None), switches[LOSSY]
        assert "stopped answering" in switches[OVERLOADED]["fault"], switches[OVERLOADED]
        assert all("both passwords" in switches[one]["fault"] for one in ("127.0.9.1", "127.0.9.2"))
        place = attachments(lab)["001221000007"]
        assert re.fullmatch(r"sw-v3-\d+ port Gi0/7", place["summary"]) and place["vlan"] == 20, place
    stop(agent)
    run("nft delete table ip loss")


def check(lab: Lab) -> None:
    recordings(lab)
    vlan_tables(lab)
    version_3(lab)
