"""The writes that need apply version 3, made with the CLI and the API of release 0.3.0.

They follow the writes of version 2 and use their site, sensor and patch. Each area keeps one row and removes another.
"""

import json
import struct
import time
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from harness.nodes import TIMEOUT, Client, Node, until
from writes import ADVISORY
from writes_v2 import MODEL, Writes

JSON = {"Content-Type": "application/json"}


def arp_scan(mac: bytes) -> bytes:
    """Return a capture in which one host requests 120 addresses: more than the 100 that make a scan."""
    capture = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65_535, 1)
    for host in range(120):
        request = struct.pack(">HHBBH", 1, 0x0800, 6, 4, 1) + mac + bytes([10, 90, 0, 200])
        frame = b"\xff" * 6 + mac + b"\x08\x06" + request + bytes(6) + bytes([10, 90, 0, host + 1])
        capture += struct.pack("<IIII", int(time.time()), host * 1_000, len(frame), len(frame)) + frame
    return capture


class EquipmentList(BaseHTTPRequestHandler):
    """The connectors' source: a list with one entry, whose asset tag is the requested path."""

    def do_GET(self) -> None:
        body = f"asset_tag,vendor,model\n{self.path[1:]},Example,Scale\n".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class WritesV3(Writes):
    """One round of writes to `node`, with new values. `cmms` is the address of an `EquipmentList` server."""

    def __init__(self, cli: Client, node: Node, folder: Path, syslog: str, cmms: str) -> None:
        super().__init__(cli, node, folder, syslog)
        self.cmms = cmms
        self.cve = f"CVE-2099-{int(self.tag[1:], 16):010}"
        self.annotated = ""

    def write_all(self) -> None:
        super().write_all()
        self.records()
        self.groups()
        self.triage()
        self.ports()
        self.annotations()
        self.labels()
        self.connectors()
        self.views()
        self.work()
        self.await_leader_tasks()

    def records(self) -> None:
        cpe = {"vulnerable": True, "criteria": f"cpe:2.3:a:example:{self.tag}:1.2:*:*:*:*:*:*:*"}
        record = {
            "id": self.cve,
            "lastModified": "2026-01-05T08:00:00.000",
            "descriptions": [{"lang": "en", "value": self.tag}],
            "configurations": [{"nodes": [{"operator": "OR", "cpeMatch": [cpe]}]}],
        }
        feed = {"format": "NVD_CVE", "version": "2.0", "totalResults": 1, "vulnerabilities": [{"cve": record}]}
        self.send("POST", "/api/v1/advisories/watch-list", "", {}, 200)
        self.run("advisories import", self.file("nvd.json", json.dumps(feed)))
        part = {"generation": 1, "as_of": f"{datetime.now(UTC):%FT%TZ}", "filtered_out": ["CVE-2099-0001"]}
        self.send("PUT", "/api/v1/feeds/nvd/parts/2026", json.dumps(part), JSON, 200)
        self.send("PUT", "/api/v1/feeds/nvd", json.dumps({"cursor": self.tag, "complete": False, "left": 1}), JSON, 200)

    def groups(self) -> None:
        tag = self.tag
        self.deploy(self.advisory)
        for name in (tag, self.removed):
            self.run(f"groups create {name} --filter model={tag} --site a")
        self.run(f"groups remove {self.removed}")
        token = self.run(f"groups renew {tag} --ttl 30d --rotate")["token"]
        self.send("GET", f"/api/v1/groups/{tag}/feed", "", {"Authorization": f"Bearer {token}"}, 200)
        until("the record of a fetch", lambda: self.row("groups", name=tag).get("fetched_at"))

    def triage(self) -> None:
        tag, capture = self.tag, self.folder / "scan.pcap"
        # The simulated traffic has no behaviour that can be marked as expected.
        capture.write_bytes(arp_scan(bytes.fromhex(f"0200{tag[1:]}")))
        try:
            assert self.sensor.replay(capture, "max").wait(TIMEOUT) == 0, f"the replay at site {tag} failed"
        finally:
            self.sensor.kill()
        until("the finding of a scan", lambda: self.row("findings", rule="arp-scan", sites=[tag]))
        finding = self.row("findings", rule="arp-scan", sites=[tag])["id"]
        self.run(f"findings expect {finding} --reason {self.removed}")
        self.run(f"exceptions end {self.row('exceptions', reason=self.removed)['id']}")
        self.run(f"findings expect {finding} --reason {tag}")
        self.run(f"findings resolve {finding} --verdict benign --note {tag}")
        self.run(f"detection packet-link --site {tag} https://{tag}.example/sessions?id={{community_id}}")

    def ports(self) -> None:
        mac = self.node.rows("devices", site="b", hostname="prn-1")[0]["macs"][0]
        table = self.file("ports.txt", f"10 {mac} DYNAMIC Gi1/0/1\n")
        assert self.run(f"networks import-ports --site b --switch {self.tag}", table)["attached"]
        self.run(f"networks locate {self.tag} {self.tag} --site b")

    def annotations(self) -> None:
        tag = self.tag
        self.annotated = self.device("b", "prn-1")
        for name in (tag, self.removed):
            self.run(f"fields add {name.replace('-', '_')} --type choice --choices owned,leased")
            self.run(f"fields set-rule {name} --subnet 10.90.0.0/24 --site {tag} --owner {tag} --tag {tag}")
        removed = self.removed.replace("-", "_")
        values = f"--tag {tag} --field {tag}=owned --field {removed}=leased"
        self.run(f"devices annotate {self.annotated} {values} --note {tag}")
        entries = f"asset_tag,Tags,{tag}\n{tag}-listed,{tag},leased\n"
        self.run(f"devices import --list {tag}-values --site b", self.file("list.csv", entries))
        self.run(f"fields remove {removed}")
        self.run(f"fields remove-rule {self.removed}")

    def labels(self) -> None:
        ids = [self.device("b", hostname) for hostname in ("ct-1", "mr-1")]
        for owner in (self.tag, self.removed):
            self.send("POST", "/api/v1/devices/labels", json.dumps({"ids": ids, "labels": {"owner": owner}}), JSON, 200)
        self.run(f"undo {max(row['id'] for row in self.node.rows('changes'))}")
        assert self.node.get(f"devices/{ids[0]}", consistency="linearizable")["owner"] == self.tag

    def connectors(self) -> None:
        for name in (self.tag, self.removed):
            self.run(f"connectors add {name} --type list --url http://{self.cmms}/{name}-synced --site b")
        self.run(f"connectors remove {self.removed}")
        self.run(f"connectors sync {self.tag}")

    def views(self) -> None:
        tag, sink, gone = self.tag, f"{self.tag}-views", f"{self.tag}-gone"
        for name in (sink, gone):
            self.run(f"sinks add {name} --type syslog --url udp://{self.syslog} --topic work,views")
        for name in (tag, self.removed):
            self.run(f"views save {name} --tag {tag} --shared --notify --sink {sink}")
        self.run(f"views remove {self.removed}")
        # Without its sink, a view has a delivery at once: one that records the failure.
        self.run(f"views save {gone} --report --every monday --sink {gone}")
        self.run(f"sinks remove {gone}")

    def work(self) -> None:
        tag, advisory = self.tag, f"{self.advisory}-WORK"
        document = json.loads(ADVISORY.read_text())
        document["document"]["tracking"]["id"] = advisory
        self.run("advisories import", self.file("csaf.json", json.dumps(document)))
        until("the exposure of a work item", lambda: self.row("exposures", advisory=advisory))
        closed = self.run(f"work create --advisory {advisory} --site a --owner {self.removed}")["id"]
        self.run(f"work update {closed} --done {self.node.rows(f'work-items/{closed}/units')[0]['device']}")
        self.run(f"work close {closed} --note {tag}")
        kept = self.run(f"work create --advisory {advisory} --site b --owner {tag}")["id"]
        self.run(f"work update {kept} --ticket {tag} --note {tag}")
        # The leader defers the units, and warns that the acceptance expires within two weeks.
        soon = f"{datetime.now(UTC) + timedelta(days=7):%FT%TZ}"
        self.run(f"exposures set {advisory} --state accepted --site b --until {soon} --reason {tag} --model", MODEL)

    def await_leader_tasks(self) -> None:
        tag = self.tag
        until("a connector's sync", lambda: self.row("connectors", name=tag).get("synced_at"))
        until("a view's delivery", lambda: self.row("views", name=f"{tag}-gone").get("error"))
        until("the tracking of a work item", lambda: self.row("work-items", owner=tag)["deferred"])
        until("a reminder", lambda: f"risk of {self.advisory}-WORK expires" in self.announcements("work"))

    def check_stored(self, node: Node) -> None:
        """Check that `node` has the rows that this round kept, and none that it removed."""
        tag, self.node = self.tag, node
        for path in ("groups", "fields", "label-rules", "connectors", "views"):
            names = {row["name"].replace("_", "-") for row in node.rows(path)}
            assert tag in names and self.removed not in names, f"{path} of round {tag} on {node.name}: {names}"
        for path, members in (
            ("networks/switches", {"name": tag, "location": tag}),
            ("devices/lists", {"name": f"site:b:connector-{tag}"}),
            ("detection/expected", {"site": tag, "reason": tag}),
            ("findings", {"sites": [tag], "verdict": "benign"}),
            ("work-items", {"owner": tag, "ticket": tag}),
            ("work-items", {"owner": self.removed, "status": "closed"}),
        ):
            assert self.row(path, **members), f"{path} on {node.name} has no row with {members}"
        assert node.get(f"advisories/{self.cve}", consistency="linearizable")
        device = node.get(f"devices/{self.annotated}", consistency="linearizable")
        assert tag in device["tags"] and device["fields"][tag] == "owned", device
        assert tag in [note["text"] for note in device["notes"]], device
