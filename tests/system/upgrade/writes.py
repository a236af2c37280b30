"""Every kind of write that apply version 1 accepts, apart from cluster administration."""

import json
import uuid
from datetime import UTC, datetime, timedelta
from pathlib import Path

from harness.nodes import Client, Node, until

ADVISORY = Path(__file__).resolve().parents[3] / "cli/demo/advisory.json"
HTTPS = {"ipv4": {"protocol": 6}, "tcp": {"destination-port": {"operator": "eq", "port": 443}}}
MUD = {
    "ietf-mud:mud": {"mfg-name": "Example", "systeminfo": "Pump"},
    "ietf-access-control-list:acls": {
        "acl": [{"aces": {"ace": [{"matches": HTTPS, "actions": {"forwarding": "accept"}}]}}]
    },
}


def write_everything(cli: Client, node: Node, folder: Path) -> None:
    """Send each write to `node`, with new values. Any refusal raises."""
    tag = f"w{uuid.uuid4().hex[:8]}"
    tomorrow = f"{datetime.now(UTC) + timedelta(days=1):%FT%TZ}"

    def upload(words: str, name: str, text: str) -> None:
        (folder / name).write_text(text)
        cli(node, words, folder / name)

    cli(node, f"sites add {tag} --title {tag}")
    sensor = uuid.uuid4()
    cli(node, f"sensors enrol --site {tag} --name {tag} --id {sensor}")
    for verb in (f"rename --name {tag}-2", "quarantine", "approve", "revoke --yes"):
        cli(node, f"sensors {verb} {sensor}")
    token = cli(node, f"token create --site {tag}")
    cli(node, f"token revoke {token['id']}")
    credential = cli(node, f"credentials create --role viewer --for {tag}")
    cli(node, f"credentials revoke --yes {credential['id']}")

    cli(node, "advisories import", ADVISORY)
    kev = {"catalogVersion": tag, "vulnerabilities": [{"cveID": "CVE-2026-0001"}]}
    upload("advisories import", "kev.json", json.dumps(kev))
    upload("advisories import", "epss.csv", "cve,epss,percentile\nCVE-2026-0001,0.5,0.9\n")
    until("an exposure and a finding", lambda: node.rows("exposures") and node.rows("findings"))
    exposure = next(row for row in node.rows("exposures") if row.get("seen", True))
    cli(node, f"exposures set {exposure['device']} {exposure['advisory']} --state mitigated --reason {tag}")
    cli(node, f"findings set {node.rows('findings')[0]['id']} --status ack --assignee {tag} --note {tag}")

    device, other = [row for row in node.rows("devices", site="a") if row["macs"]][:2]
    cli(node, f"devices label {device['id']} --name {tag}")
    assert node.get(f"devices/{device['id']}", consistency="linearizable")["name"] == tag
    cli(node, f"devices merge {device['id']} {other['id']} --reason {tag}")
    cli(node, f"devices split {device['id']} --reason {tag}")
    upload("devices import", "cmms.csv", f"asset_tag,mac\n{tag},{device['macs'][0]}\n")
    upload("pack registry", "oui.csv", f"Registry,Assignment,Organization Name\nMA-L,00005E,{tag}\n")

    for name in (tag, f"{tag}-removed"):
        upload(f"policies set {name} --class infusion-pump --mud", "mud.json", json.dumps(MUD))
    cli(node, f"policies remove {tag}-removed")
    suppression = cli(node, f"exceptions add --site {tag} --until {tomorrow} --reason {tag}")
    cli(node, f"exceptions end {suppression['id']}")
    cli(node, f"hunts start {tag}.example")
