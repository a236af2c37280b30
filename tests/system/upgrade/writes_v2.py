"""The writes that need apply version 2, made with the CLI and the API of release 0.2.0.

Leader tasks commit some intents by themselves: the writes cause these and wait for their effects.
Each area keeps one row and removes another, so that snapshots have rows and logs have removals.
"""

import http.client
import json
import urllib.parse
import uuid
from pathlib import Path
from typing import Any

from harness.load import Sensor
from harness.nodes import HTTP, TIMEOUT, Client, Node, until
from writes import ADVISORY

PACK = """version = 2
[[rule]]
keys = ["any.hostname"]
confidence = 800
source = "Invented"
cases = [{{ match = '^{tag}-', class = "printer", example = "{tag}-1" }}]
"""
POLICY = """model = "{tag}"
default = "deny"
draft = true
[[entries]]
action = "allow"
direction = "outbound"
peer = "role:pacs"
"""
# The product of the demo's advisory.
VENDOR, MODEL = "Glucolux", "DropGas 2"


class Writes:
    """One round of writes to `node`, with new values. Any refusal raises."""

    def __init__(self, cli: Client, node: Node, folder: Path, syslog: str) -> None:
        self.cli, self.node, self.folder, self.syslog = cli, node, folder, syslog
        self.tag = f"v{uuid.uuid4().hex[:8]}"
        self.removed = f"{self.tag}-removed"
        self.advisory = f"FICTIONAL-{self.tag.upper()}"

    def write_all(self) -> None:
        self.sinks()
        self.sites()
        self.enrolment()
        self.networks()
        self.detection()
        self.inventory()
        self.advisories()
        self.products()
        self.segmentation()
        self.drills()
        self.sessions()

    def run(self, words: str, *more: str | Path) -> Any:
        return self.cli(self.node, words, *more)

    def deploy(self, name: str) -> None:
        self.run(f"policies simulate {name} --site a")
        try:
            self.run(f"policies approve {name} --site a")
        except RuntimeError as refusal:
            # A new node wants the short history accepted, for which the released command has no flag.
            if "short-history" not in str(refusal):
                raise
            approval = json.dumps({"site": "a", "accept": ["short-history", "open-needs"]})
            self.send("POST", f"/api/v1/policies/{name}/approve", approval, {"content-type": "application/json"}, 200)
        self.run(f"policies confirm {name} --site a --format nftables")

    def file(self, name: str, text: str) -> Path:
        (self.folder / name).write_text(text)
        return self.folder / name

    def row(self, path: str, **members: object) -> Any:
        """Return the first row of a list that has these members, or an empty one."""
        return next((row for row in self.node.rows(path) if members.items() <= row.items()), {})

    def device(self, site: str, hostname: str) -> str:
        return str(self.node.rows("devices", site=site, hostname=hostname)[0]["id"])

    def announcements(self, topic: str) -> str:
        url = f"http://{self.node.http}/api/v1/stream?topics={topic}&since=-1h&duration=0s"
        with HTTP.open(url, timeout=TIMEOUT) as response:
            return str(response.read(), "utf-8")

    def send(self, method: str, path: str, body: str, headers: dict[str, str], status: int) -> None:
        """Make a request that the CLI has no command for. Redirects are not followed."""
        connection = http.client.HTTPConnection(self.node.http, timeout=TIMEOUT)
        try:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            assert response.status == status, f"{method} {path}: {response.status} {response.read()!r}"
        finally:
            connection.close()

    def sinks(self) -> None:
        for name in (self.tag, self.removed):
            self.run(f"sinks add {name} --type syslog --url udp://{self.syslog} --topic audit,findings,exposures")
        self.run(f"sinks remove {self.removed}")
        until("a sink's checkpoint", lambda: self.row("sinks", name=self.tag)["delivered"])

    def sites(self) -> None:
        tag = self.tag
        for site in (tag, self.removed):
            self.run(f"sites add {site} --title {site} --ends 30d")
            self.run(f"sites retire {site} --yes --reason {tag}")
        self.run(f"sites reopen {tag} --reason {tag}")
        for ends in ("never", "60d"):
            self.run(f"sites set {tag} --ends {ends} --reason {tag}")
        for name in (tag, self.removed):
            self.run(f"contacts set {tag} --role security --name {name} --phone x4100")
        self.run(f"contacts remove {tag} --role security --name {self.removed}")

    def enrolment(self) -> None:
        self.sensor = Sensor(self.cli.program.parent, self.folder, self.tag, [self.node])
        self.sensor.enrol(self.run(f"token create --site {self.tag}")["token"])

    def networks(self) -> None:
        site = f"--site {self.tag}"
        self.run(f"networks set 10.90.0.0/24 {site} --name {self.tag} --vlan 120 --zone clinical")
        self.run(f"networks import {site}", self.file("ipam.csv", "prefix\n10.90.1.0/24\n10.90.2.0/24\n"))
        self.run(f"networks remove 10.90.2.0/24 {site}")
        self.run(f"networks import-addresses {site}", self.file("arp.csv", "ip,mac\n10.90.0.5,00:00:5e:00:53:01\n"))

    def detection(self) -> None:
        tag = self.tag
        self.run(f"detection set --learning-period 36h --site {tag} --reason {tag}")
        for address, reason in (("10.90.0.20", tag), ("10.90.0.21", self.removed)):
            self.run(f"exceptions add --host {address} --role scanner --site {tag} --reason {reason}")
        self.run(f"exceptions end {self.row('exceptions', reason=self.removed)['id']}")
        for name in (tag, self.removed):
            self.run(f"remote-access vendors set {name} --source 198.51.100.0/24 --tool rdp --site {tag}")
        self.run(f"remote-access vendors remove {self.removed} --site {tag}")

        triage = {"ids": [row["id"] for row in self.node.rows("findings")[:2]], "assignee": tag, "note": tag}
        self.send("POST", "/api/v1/findings/triage", json.dumps(triage), {"Content-Type": "application/json"}, 200)

        self.run("hunts start 10.20.1.0/24 --lookup --wait")
        self.run("hunts start 10.20.1.6 --site b --wait")
        self.run(f"hunts start {tag}.example --watch --expires 7d")
        self.run(f"hunts stop {self.run(f'hunts start {self.removed}.example --watch')['id']}")

    def inventory(self) -> None:
        tag = self.tag
        for name in (tag, self.removed):
            entries = f"asset_tag,vendor,model\n{name},,\n{name}-spare,{VENDOR},{MODEL}\n"
            self.run(f"devices import --list {name} --site b", self.file("list.csv", entries))
        self.run(f"devices remove-list site:b:{self.removed}")
        self.run(f"devices label {self.device('b', 'prn-1')} --category building --asset-tag {tag}")
        until("a late match of a CMMS entry", lambda: self.row("devices/lists", name=f"site:b:{tag}")["matched"])

        for name in (tag, self.removed):
            self.run(f"pack import --name {name}", self.file("pack.toml", PACK.format(tag=name)))
        self.run(f"pack remove {self.removed}")

    def advisories(self) -> None:
        tag = self.tag
        document = json.loads(ADVISORY.read_text())
        document["document"]["tracking"]["id"] = self.advisory
        self.run("advisories import", self.file("csaf.json", json.dumps(document)))
        # Before the dispositions, which leave nothing to announce.
        until("the announcement of an exposure", lambda: self.advisory in self.announcements("exposures"))
        check = json.dumps({"cursor": tag, "complete": True})
        self.send("PUT", "/api/v1/feeds/kev", check, {"Content-Type": "application/json"}, 200)
        self.run(f"exposures set {self.advisory} --state accepted --site b --reason {tag} --model", MODEL)
        spare = {"asset_tag": f"{tag}-spare", "advisory": self.advisory}
        until("an unseen entry's exposure", lambda: self.row("exposures", **spare))
        unseen = self.row("exposures", **spare)["device"]
        self.run(f"exposures set {unseen} {self.advisory} --state mitigated --reason {tag}")
        self.run("risks weights --reset")
        self.run("risks weights end_of_life=60 internet=10")

    def products(self) -> None:
        tag = self.tag
        sbom = {"bomFormat": "CycloneDX", "components": [{"name": tag, "version": "1.2", "bom-ref": "part"}]}
        statement = {"id": "CVE-2026-0001", "analysis": {"state": "not_affected"}, "affects": [{"ref": "part"}]}
        files = (
            self.file("sbom.json", json.dumps(sbom)),
            "--vex",
            self.file("vex.json", json.dumps({"bomFormat": "CycloneDX", "vulnerabilities": [statement]})),
        )
        for model in (tag, self.removed):
            self.run(f"sboms import --vendor Example --model {model}", *files)
        self.run(f"sboms remove {self.row('sboms', model=self.removed)['id']}")
        recall = {"recall_number": f"Z-{tag}", "recalling_firm": VENDOR, "product_description": MODEL}
        assert self.run("recalls import", self.file("recalls.json", json.dumps({"results": [recall]})))["imported"]

    def segmentation(self) -> None:
        tag = self.tag
        self.run(f"policies do-not-block --site {tag} --add 10.90.0.40 --add 10.90.0.41")
        self.run(f"policies do-not-block --site {tag} --remove 10.90.0.41")
        # Splitting a merged device after its rules are deployed gives an address another owner: drift.
        members = f"{self.device('a', 'ct-1')} {self.device('a', 'mr-1')}"
        self.run(f"devices merge {members} --reason {tag}")
        merged = self.device("a", "ct-1")
        self.run(f"devices label {merged} --model {tag}")
        self.run(f"policies learn {tag} --model {tag} --site a --level services")
        self.run(f"policies set {tag} --file", self.file("policy.toml", POLICY.format(tag=tag)))
        self.run(f"policies bind {tag} --site a role:pacs 10.90.0.5")
        self.run(f"policies rollback {tag} --to 1")
        self.run(f"policies patch {self.advisory} --site a")
        for name in (tag, self.advisory):
            self.deploy(name)
        self.run(f"devices split {merged} --reason {tag}")
        until("a report of drift", lambda: self.row("policies", name=tag)["sites"][0]["status"] == "drifted")
        self.run(f"policies withdraw {tag} --site a")
        self.run(f"policies block {self.row('findings', rule='policy-violated')['id']} --peer 10.90.0.66 --for 4h")

    def drills(self) -> None:
        assert self.run("drills run pump-advisory --choices a,b,c,d,a")["result"]

    def sessions(self) -> None:
        token = self.run(f"credentials create --role viewer --for {self.tag}")["token"]
        form = urllib.parse.urlencode({"token": token})
        for _ in range(2):
            self.send("POST", "/console/sign-in", form, {"Content-Type": "application/x-www-form-urlencoded"}, 303)
        self.send("DELETE", f"/api/v1/sessions/{self.row('sessions', name=self.tag)['id']}", "", {}, 204)
