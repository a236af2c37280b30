"""Real DHCP and RADIUS programs, and real switches' pasted tables, give devices their ports."""

import json
import re
import struct
from pathlib import Path
from typing import Any

from lab import PEER, SHARED_DATA, Lab, run, stop

PUMP = "00:1b:21:00:01:02"
TABLES = SHARED_DATA / "switch-cli"
KEA = {
    "interfaces-config": {"interfaces": ["eth0"], "dhcp-socket-type": "udp"},
    "lease-database": {"type": "memfile", "persist": False},
    "subnet4": [{"id": 1, "subnet": "10.1.0.0/24", "pools": [{"pool": "10.1.0.10 - 10.1.0.10"}]}],
}
RADIUS = """
libdir = /usr/lib/freeradius
client all {
  ipaddr = 10.0.0.0/8
  secret = test
}
modules {
  always ok {
    rcode = ok
  }
}
server default {
  listen {
    type = acct
    ipaddr = *
    port = 1813
  }
  accounting {
    ok
  }
}
"""


def digits(mac: str) -> str:
    return re.sub("[^0-9a-f]", "", mac.lower())


def announce(lab: Lab, macs: set[str]) -> None:
    """Restarts the node with a capture in which each MAC address claims an IP address."""
    capture = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)
    for number, mac in enumerate(sorted(macs), 0x0A640001):
        own, ip = bytes.fromhex(mac), number.to_bytes(4, "big")
        frame = b"\xff" * 6 + own + bytes.fromhex("08060001080006040001") + own + ip + bytes(6) + ip
        capture += struct.pack("<IIII", 1_767_600_000, 0, len(frame), len(frame)) + frame
    path = lab.folder / "stations.pcap"
    path.write_bytes(capture)
    lab.ingest(path)


def attachments(lab: Lab, **query: str) -> dict[str, Any]:
    rows = lab.rows("devices", **query)
    return {digits(mac): row["attachment"] for row in rows if "attachment" in row for mac in row["macs"]}


def passive(lab: Lab) -> None:
    lab.forget()
    configuration = lab.write("kea.json", json.dumps({"Dhcp4": KEA}))
    folders = f"env KEA_PIDFILE_DIR={lab.folder} KEA_LOCKFILE_DIR={lab.folder}"
    with lab.recording("campus"):
        kea = lab.start(f"{lab.peer} {folders} kea-dhcp4 -c {configuration}", "dhcp4_started")
        relay = lab.start(f"dhcrelay -4 -d -a --no-pid -id ward -iu campus {PEER[0]}", "socket/fallback")
        run(f"{lab.device} busybox udhcpc --interface eth0 --foreground --now --quit --script /bin/true")
        stop(relay)
        stop(kea)
    assert attachments(lab)[digits(PUMP)]["summary"] == "10.1.0.1, circuit ID ward"

    lab.write("accounting/radiusd.conf", RADIUS)
    with lab.recording("campus") as capture:
        server = lab.start(f"{lab.peer} freeradius -X -d {lab.folder}/accounting", "ready to process")
        station = "User-Name=CANARY,Calling-Station-Id=00-1B-21-00-01-02,NAS-Identifier=sw-icu,Acct-Status-Type=Start"
        port = 'NAS-Port-Type=Ethernet,NAS-Port-Id=Gi1/0/7,Tunnel-Private-Group-Id:1="20"'
        run(f"radclient {PEER[0]}:1813 acct test", f"{station},{port}")
        stop(server)
    place = attachments(lab)[digits(PUMP)]
    assert (place["summary"], place["vlan"], place["source"]) == ("sw-icu port Gi1/0/7", 20, "radius"), place
    assert b"CANARY" in capture.read_bytes() and "CANARY" not in json.dumps(lab.ask("events list --all"))
    print("ports: Kea behind a relay and FreeRADIUS accounting give the pump its port")


def expected_rows(path: Path) -> list[tuple[str, str, str]]:
    """The MAC address, port and VLAN of each row in an expected parse."""
    rows = []
    for entry in re.split(r"\n  - ", path.read_text())[1:]:
        mac = re.search(r'_address: "(.*)"', entry)
        port = re.search(r'(?:ports?|interface):\s*(?:- )?"(.*)"', entry)
        vlan = re.search(r'vlan_id: "(.*)"', entry)
        assert mac, entry
        rows.append((digits(mac[1]), port[1] if port else "", vlan[1] if vlan else ""))
    return rows


def pasted(lab: Lab) -> None:
    if not lab.has(TABLES, "pasted MAC address tables"):
        return
    files = [path for path in sorted(TABLES.glob("*/*.txt")) if re.search("mac|ethernet", path.name)]
    total = 0
    for path in files:
        rows = expected_rows(path.with_suffix(".yml"))
        lab.forget()
        announce(lab, {mac for mac, _, _ in rows if int(mac[:2], 16) % 2 == 0})
        result = lab.ask(f"networks import-ports {path} --switch sw")
        found = attachments(lab)
        for mac, place in found.items():
            same = [vlan for other, port, vlan in rows if (other, port) == (mac, place["port"])]
            assert same and (place["vlan"] is None or str(place["vlan"]) in same), (path, mac, place)
        uplinks = {name.split()[-1] for name in result["uplinks"]}
        internal = re.compile(r"$|CPU|Drop|Router|Switch|Vl|sup-|Vx", re.IGNORECASE)
        missed = [row for row in rows if row[0] not in found and row[1] not in uplinks and not internal.match(row[1])]
        assert not [row for row in missed if int(row[0][:2], 16) % 2 == 0 and int(row[0], 16)], (path, missed, result)
        total += len(found)
    print(f"ports: {len(files)} pasted tables give {total} ports, as their expected parses do")


def check(lab: Lab) -> None:
    passive(lab)
    pasted(lab)
