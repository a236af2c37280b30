"""Makes 200 tickets in a real Redmine while the leader is killed, and follows a paged collection of a real medallion.

Usage: connect.py MEDALLION BINARIES, as root in new network and PID namespaces. Redmine is Debian's, with a copy of its database.
"""

import base64
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request
import uuid
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from harness.load import Sensor
from harness.nodes import HTTP, TIMEOUT, Client, Node, check_digests, run, start_with_secrets, until
from harness.process import Waiter

MEDALLION, BUILD = (Path(argument).resolve() for argument in sys.argv[1:])
TICKETS = 200
HOSTS = 12
HOUR = 3600
TITLE = "</pre><b>bold</b> *star* {{toc}} #1"
REDMINE = "http://127.0.0.1:19292"
REDMINE_DATABASE = "/var/lib/dbconfig-common/sqlite3/redmine/instances/default/redmine_default"
# Debian's Gemfile omits WEBrick. SQLite takes one request at a time.
REDMINE_SERVER = """
$LOAD_PATH.concat(Dir["/usr/share/rubygems-integration/all/gems/webrick-*/lib"])
Setting.rest_api_enabled = "1"
project = Project.create!(name: "Biomed", identifier: "biomed", is_public: true)
user = User.create!(login: "wardmesh", firstname: "Ward", lastname: "Mesh", mail: "wardmesh@example.org")
Member.create!(project: project, user: user, roles: [Role.givable.first])
strict = Project.create!(name: "Strict", identifier: "strict")
Member.create!(project: strict, user: user, roles: [Role.givable.first])
IssueCustomField.create!(name: "Cost centre", field_format: "string", is_required: true, projects: [strict],
                         trackers: Tracker.all)
File.write(ARGV[0], user.api_key)
Rack::Handler.get("webrick").run(Rack::Lock.new(Rails.application), Host: "127.0.0.1", Port: 19292, AccessLog: [])
"""
COLLECTION = f"http://127.0.0.1:15000/api1/collections/{uuid.UUID(int=1)}/"
TAXII_TYPE = "application/taxii+json;version=2.1"
TAXII_HEADERS = {
    "Accept": TAXII_TYPE,
    "Content-Type": TAXII_TYPE,
    "Authorization": f"Basic {base64.b64encode(b'isac:secret').decode()}",
}


def call(url: str, headers: dict[str, str], method: str = "GET", body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json", **headers}, method=method)
    with HTTP.open(request, timeout=TIMEOUT) as response:
        return json.loads(response.read() or "null")


def start_redmine(folder: Path) -> str:
    """Return the API key of a member of the project."""
    folder.mkdir()
    shutil.copy(REDMINE_DATABASE, folder / "database")
    run("chown", "-R", "www-data", folder)
    environment = {
        "PATH": os.defpath,
        "HOME": str(folder),
        "RAILS_ENV": "production",
        "DATABASE_URL": f"sqlite3:{folder}/database",
    }
    subprocess.Popen(
        ["bin/rails", "runner", REDMINE_SERVER, folder / "key"],
        cwd="/usr/share/redmine",
        user="www-data",
        group="www-data",
        env=environment,
    )
    until("Redmine", lambda: call(f"{REDMINE}/issues.json", {}))
    return (folder / "key").read_text()


def start_medallion(folder: Path) -> None:
    media = ["application/stix+json;version=2.1"]
    collection = {
        "id": str(uuid.UUID(int=1)),
        "can_read": True,
        "can_write": True,
        "media_types": media,
        "objects": [],
        "manifest": [],
    }
    data = {"api1": {"information": {"max_content_length": 1 << 20}, "status": [], "collections": [collection]}}
    backend = {
        "module": "medallion.backends.memory_backend",
        "module_class": "MemoryBackend",
        "filename": str(folder / "feed.json"),
    }
    (folder / "feed.json").write_text(json.dumps(data))
    (folder / "medallion.json").write_text(
        json.dumps({"backend": backend, "users": {"isac": "secret"}, "taxii": {"max_page_size": 20}})
    )
    with (folder / "medallion.log").open("w") as log:
        subprocess.Popen([MEDALLION, "--port", "15000", folder / "medallion.json"], stdout=log, stderr=log)
    until("medallion", lambda: call(COLLECTION, TAXII_HEADERS))


def stamp(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def indicator(number: int, **further: object) -> dict[str, object]:
    times = dict.fromkeys(("created", "modified", "valid_from"), stamp(time.time()))
    pattern = {"pattern_type": "stix", "pattern": f"[ipv4-addr:value = '93.184.216.{number}']"}
    return {
        "type": "indicator",
        "spec_version": "2.1",
        "id": f"indicator--{uuid.UUID(int=number)}",
        **times,
        **pattern,
        **further,
    }


def publish(*indicators: object) -> None:
    assert call(f"{COLLECTION}objects/", TAXII_HEADERS, "POST", {"objects": indicators})["success_count"] == len(
        indicators
    )


def contact(sensor: Sensor, numbers: list[int], hours_ago: int = 0, hosts: int = 1) -> None:
    """Send one datagram from each of the first hosts to each of some indicators."""
    path = sensor.home / f"{time.monotonic_ns()}.pcap"
    with path.open("wb") as capture:
        capture.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1))
        for host, number in ((host, number) for host in range(1, hosts + 1) for number in numbers):
            ethernet = struct.pack(">6sIHH", bytes.fromhex("001b21010001"), 0x001B2100, host, 0x800)
            ip = struct.pack(">HHIBBHII", 0x4500, 29, 0, 64, 17, 0, 0x0A070000 + host, 0x5DB8D800 + number)
            frame = ethernet + ip + struct.pack(">4HB", 50000 + len(list(sensor.home.glob("*.pcap"))), 999, 9, 0, 0)
            capture.write(struct.pack("<4I", int(time.time()) - hours_ago * HOUR, 0, len(frame), len(frame)) + frame)
    assert sensor.replay(path, "max").wait(TIMEOUT) == 0


def check_feed(node: Node, cli: Client, sensor: Sensor) -> None:
    plain, revoked, expiring, expired, added, common = range(1, 7)

    def hits(hunt: Any) -> dict[int, int]:
        return {int(hit["indicator"].split(".")[-1]): hit["count"] for hit in hunt["hits"]}

    def sync() -> Any:
        return cli(node, "connectors sync isac")["result"]

    contact(sensor, [expired], hours_ago=5)
    contact(sensor, [plain, revoked, expiring, expired, added], hours_ago=3)
    contact(sensor, [expired], hours_ago=1)
    contact(sensor, [common], hours_ago=1, hosts=HOSTS)
    old = indicator(expired, valid_from=stamp(time.time() - 4 * HOUR), valid_until=stamp(time.time() - 2 * HOUR))
    expiry = time.time() + 20
    publish(
        *map(indicator, range(100, 190)),
        indicator(plain),
        indicator(revoked),
        indicator(expiring, valid_until=stamp(expiry)),
        old,
    )
    cli(node, f"connectors add isac --type taxii --url {COLLECTION} --username isac --secret-file isac")
    assert cli(node, "connectors test isac")["added"] == 94 and not node.rows("hunts")
    path = f"hunts/{sync()['hunt']}"
    once = hits(node.get(path))[plain]
    expected = dict.fromkeys((plain, revoked, expiring, expired), once)
    assert hits(node.get(path)) == expected, node.get(path)["hits"]
    assert sync()["summary"] == "indicators unchanged: 94"

    publish(indicator(added), indicator(common), indicator(revoked, revoked=True))
    publish(indicator(plain, valid_until=stamp(time.time() + HOUR)))
    result = sync()
    assert (result["added"], result["updated"], result["removed"]) == (2, 1, 1), result
    expected |= {added: once, common: HOSTS * once}
    assert hits(node.get(path)) == expected, node.get(path)["hits"]
    assert [one["subject"] for one in node.rows("findings") if "harmless" in one["title"]] == [f"93.184.216.{common}"]

    until("the expiry", lambda: time.time() > expiry + 5)
    contact(sensor, [revoked, expiring, expired])
    contact(sensor, [plain, added])
    until(
        "only valid indicators to match", lambda: hits(node.get(path)) == expected | {plain: 2 * once, added: 2 * once}
    )
    assert len(node.rows("hunts")) == 1
    (sensor.home / "bundle.json").write_text(json.dumps({"type": "bundle", "objects": [old]}))
    assert hits(cli(node, "hunts start --lookup --wait --file", sensor.home / "bundle.json")) == {expired: once}

    call(f"{COLLECTION}objects/{indicator(100)['id']}/", TAXII_HEADERS, "DELETE")
    assert cli(node, "connectors sync isac --allow-removals")["result"]["removed"] == 1
    cli.refused(node, f"hunts stop {result['hunt']}", "isac")
    cli(node, "connectors remove isac")
    assert node.get(path)["state"] == "done"
    print("a collection of five pages was followed through an addition, a revocation, an expiry and a deletion")


def check_tickets(nodes: list[Node], cli: Client, secret: Path) -> None:
    login = {"X-Redmine-API-Key": secret.read_text()}

    def issues(offset: int = 0, limit: int = 1) -> Any:
        return call(f"{REDMINE}/issues.json?status_id=*&sort=id&limit={limit}&offset={offset}", login)

    leader = nodes[nodes[0].get("cluster")["leader"] - 1]
    node = next(one for one in nodes if one is not leader)
    devices = [one["id"] for one in node.rows("devices", external="false")]
    for number in range(1, TICKETS + 1):
        units = [device for bit, device in enumerate(devices) if number >> bit & 1]
        call(f"http://{node.http}/api/v1/work-items", {}, "POST", {"title": f"{TITLE} {number}", "devices": units})
    add = (
        f"connectors add desk --replace --type redmine --url {REDMINE} --secret-file desk --every 1m --work * --project"
    )
    cli(node, add, "nowhere")
    cli.refused(node, "connectors test desk", "project 'nowhere'")
    for mistake, words in [("--issue-type 99", "no tracker 99"), ("--field prority_id=3", "ignores the field")]:
        cli(node, add, "biomed", *mistake.split())
        cli.refused(node, "connectors test desk", words)
    cli(node, add, "strict")
    cli.refused(node, "connectors test desk", "Cost centre")
    cli(node, add, "strict", "--field", 'custom_field_values={"1": "4711"}')
    assert cli(node, "connectors test desk")["tickets_made"] == TICKETS
    cli(node, add, "biomed", "--field", "medium:priority_id=4")
    assert cli(node, "connectors test desk")["tickets_made"] == TICKETS
    call(f"http://{node.http}/api/v1/connectors/desk/sync", {}, "POST", {})
    until("the first tickets", lambda: issues()["total_count"] > 20)
    leader.kill()
    print(f"killed the leader after {issues()['total_count']} tickets")
    assert issues()["total_count"] < TICKETS
    # An attempt that never left the leader is repeated after three minutes.
    Waiter(600, pause=2, tolerated=(OSError,))(
        "all tickets", lambda: all(one["ticket"] for one in node.rows("work-items"))
    )
    leader.start(BUILD)

    first = node.get("work-items/1")["ticket_url"]
    second = node.get("work-items/2")["ticket_url"]
    with HTTP.open(first, timeout=TIMEOUT) as response:
        text = response.read().decode().split('<div class="wiki">')[1].split("</div>")[0]
    assert "*star*" in text and "<b>" not in text and text.count("<a ") == 1 and "/console/work-items/1" in text, text
    call(f"{first}.json", login, "PUT", {"issue": {"status_id": 5}})
    assert call(f"{first}.json", login)["issue"]["priority"]["name"] == "Urgent"
    due = time.strftime("%Y-%m-%d", time.gmtime(time.time() + 300 * 24 * HOUR))
    call(f"http://{node.http}/api/v1/work-items/3", {}, "PATCH", {"due": due})
    cli(node, "work close 2 --note sold")
    cli(node, "connectors sync desk")
    third = node.get("work-items/3")["ticket_url"]
    [revision] = call(f"{third}.json?include=journals", login)["issue"]["journals"]
    assert f"now due on {due}" in revision["notes"], revision
    assert cli(node, "work ticket 1")["tickets"][0]["summary"] == "closed there, not yet seen fixed"
    assert [
        "has ended" in one["notes"] for one in call(f"{second}.json?include=journals", login)["issue"]["journals"]
    ] == [True]
    theirs = [
        (int(one["subject"].split()[1][:-1]), f"#{one['id']}")
        for offset in (0, 100, 200)
        for one in issues(offset, 100)["issues"]
    ]
    assert sorted(theirs) == sorted((one["id"], one["ticket"]) for one in node.rows("work-items"))
    print(f"{len(theirs)} tickets for {TICKETS} work items, each once")

    secret.write_text("expired")
    cli.refused(node, "connectors sync desk", "HTTP 401")
    cli.refused(node, "doctor", "HTTP 401")
    check_digests(nodes)


def check(folder: Path) -> None:
    start_medallion(folder)
    nodes, cli = start_with_secrets(BUILD, folder, {"desk": start_redmine(folder / "redmine"), "isac": "secret"})
    sensor = Sensor(BUILD, folder, "a", nodes)
    sensor.enrol(cli(nodes[0], "token create --site a --name a")["token"])
    check_feed(nodes[0], cli, sensor)
    check_tickets(nodes, cli, folder / "secrets/desk")


if os.getpid() != 1:
    sys.exit("this starts servers on fixed ports, so it runs only in new namespaces")
run("ip", "link", "set", "lo", "up")
with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
    Path(name).chmod(0o755)
    check(Path(name))
