"""Checks notifications against outside receivers and validators: check.py formats|outage."""

import base64
import contextlib
import json
import os
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

from harness.process import CommandError
from product import ADVISORY, CLEANUP, RULE, TARGET_ADDRESS, WARDMESH, Server, json_lines, run, scans, spawn, until
from receivers import Hooks, Receivers, create_certificates
from refusals import refusals
from stalls import stalls

SECRET = "whsec_" + base64.b64encode(os.urandom(32)).decode()
EVERYTHING = "--topic findings,exposures,audit"
FINDINGS = 1_000
# One device of each site calls it. An indicator that much of the fleet matches raises no campaign.
RARE_ADDRESS = "93.184.216.35"
OUTAGE_SECONDS = 60

# The flags of each sink, and a function that returns the messages that it has delivered.
Sinks = dict[str, tuple[str, Callable[[], list[Any]]]]


def all_sinks(hooks: Hooks, real: Receivers) -> Sinks:
    mail = "--to soc@example.org --username wardmesh --secret-file key"
    return {
        "json": (f"webhook --url {hooks.url}/json --secret-file key", lambda: hooks.messages("/json")),
        "ocsf": (f"webhook --url {hooks.url}/ocsf --format ocsf {EVERYTHING}", lambda: hooks.messages("/ocsf")),
        "events": (f"webhook --url {hooks.url}/ce --format cloudevents", lambda: hooks.messages("/ce")),
        "slack": ("webhook --url-file slack --format slack", lambda: hooks.messages(f"/{SECRET}")),
        "teams": (f"webhook --url {hooks.url}/teams --format teams", lambda: hooks.messages("/teams")),
        "splunk": (f"splunk --url {hooks.url} --secret-file key", lambda: hooks.messages("/services/collector/event")),
        "tls": (f"syslog --url tls://127.0.0.1:{real.tls}", lambda: real.syslog("tls")),
        "tcp": (f"syslog --url tcp://127.0.0.1:{real.tcp} --format json", lambda: real.syslog("tcp")),
        "udp": (f"syslog --url udp://127.0.0.1:{real.udp} --format ecs {EVERYTHING}", lambda: real.syslog("udp")),
        "mail": (f"email --url {real.mailpit.url} {mail}", real.mailpit.mails),
        "alerts": (f"alertmanager --url {real.alertmanager.url}", real.alertmanager.alerts),
    }


def add_sinks(server: Server, sinks: Sinks) -> None:
    for name, (flags, _) in sinks.items():
        server(f"sinks add {name} --type {flags} --receiver-ca ca.pem")
        server(f"sinks test {name}")


def await_findings(server: Server, count: int, rule: str = RULE) -> list[Any]:
    line = f"list findings --filter rule:{rule} --limit {2 * FINDINGS}"
    return list(until(f"{count} findings of {rule}", lambda: len(found := server(line)) == count and found))


def await_texts(name: str, received: Callable[[], list[Any]], texts: list[str]) -> None:
    def has_all() -> bool:
        everything = json.dumps(received())
        return all(text in everything for text in texts)

    until(f"{texts[:6]} at sink {name}", has_all)
    print(f"{name}: complete in {len(received())} messages", flush=True)


def check_untrusted(server: Server, sinks: Sinks) -> None:
    for name in ("json", "tls", "mail"):
        server(f"sinks add untrusted --type {sinks[name][0]}")
        try:
            answer = server("sinks test untrusted")
        except CommandError as error:
            answer = error
        assert "certificate" in str(answer), answer
        server("sinks remove untrusted")


def check_ocsf(events: list[Any]) -> None:
    ocsf, validator = import_module("ocsf_json_schema"), import_module("jsonschema").Draft202012Validator
    schema = ocsf.OcsfJsonSchemaEmbedded(ocsf.get_ocsf_schema(version="1.8.0"))
    classes = {2002: "vulnerability_finding", 2004: "detection_finding", 6003: "api_activity"}
    validators = {uid: validator(schema.get_class_schema(name, [])) for uid, name in classes.items()}
    assert {event["class_uid"] for event in events} == set(classes)
    for event in events:
        validators[event["class_uid"]].validate(event)


def check_cef(line: str, name: str) -> None:
    Path("cef.rb").write_text("version=2\nrule=:%f:cef%\n")
    # liblognorm drops the first character of the extension.
    event = json.loads(run("lognormalizer -r cef.rb -e json", line.replace("|rt=", "| rt=") + "\n"))["f"]
    assert event["SignatureID"] == RULE and name in event["Name"], event
    assert [event["Extensions"][key] for key in ("shost", "src", "cs1")] == [name, "10.1.0.10", "north"], event


def check_stix(bundle: Any, kinds: set[str]) -> None:
    Path("bundle.json").write_text(json.dumps(bundle))
    run(f"{Path(sys.executable).parent}/stix2_validator bundle.json")
    assert kinds <= {one["type"] for one in bundle["objects"]}, bundle


def formats(server: Server, hooks: Hooks, real: Receivers) -> None:
    """Every type and format carries a finding's facts, and outside programs accept it."""
    sinks = all_sinks(hooks, real)
    check_untrusted(server, sinks)
    add_sinks(server, sinks)
    server.replay(scans(1, 1))
    (row,) = await_findings(server, 1)
    finding = server(f"findings get {row['id']}")
    first = until("the webhook", lambda: [one for one in hooks.messages("/json") if one["rule"] == RULE])[0]
    facts = ["north", "10.1.0.10", TARGET_ADDRESS, first["first_step"], first["patient_safety"], first["link"]]
    assert all(facts) and first["link"].endswith(finding["id"]), first
    for sink, (_, received) in sinks.items():
        await_texts(sink, received, facts)

    name = r"bed|4\ src=1.2.3.4"
    server(f"devices label {finding['devices'][0]} --name '{name}'")
    server(f"findings set {finding['id']} --status resolved")
    until("the alert to resolve", lambda: finding["id"] not in str(real.alertmanager.alerts()))
    check_cef(until("CEF", lambda: [line for line in real.syslog("tls") if "act=resolved" in line])[0], name)
    check_stix(server(f"findings export {finding['id']}"), {"incident", "infrastructure", "ipv4-addr", "mac-addr"})

    run(f"{WARDMESH} simulate -o ward.pcap --minutes 2")
    server.replay("ward.pcap")
    server(f"advisories import {ADVISORY}")
    await_texts("ocsf", sinks["ocsf"][1], ["Vulnerability Finding"])
    check_ocsf(hooks.messages("/ocsf"))
    for headers, body in hooks.requests["/json"]:
        import_module("standardwebhooks").Webhook(SECRET).verify(body, headers)
    assert hooks.requests["/services/collector/event"][0][0]["authorization"] == f"Splunk {SECRET}"

    server("snapshot save backup")
    assert SECRET not in str([server("sinks list"), server("audit list")])
    for file in [Path("backup"), Path("north.log"), *Path("north/node").rglob("*")]:
        assert not file.is_file() or SECRET.encode() not in file.read_bytes(), file


def join(first: Server, name: str) -> Server:
    for folder in ("authority", "sink-secrets"):
        shutil.copytree(f"{first.name}/{folder}", f"{name}/{folder}")
    shutil.copy(f"{first.name}/admin-token", name)
    server = Server(name)
    server.start("--join")
    first(f"cluster add 127.0.0.1:{server.raft}")
    return server


def kill_leader(servers: list[Server]) -> Server:
    def leads(server: Server) -> bool:
        status = server("cluster status")
        return bool(status["leader"] == status["node_id"])

    leader: Server = until("a leader", lambda: next(filter(leads, servers), None))
    leader.process.kill()
    leader.process.wait()
    return leader


def outage(first: Server, hooks: Hooks, real: Receivers) -> None:
    """The receivers are down for a minute, and the leader is killed during the outage and during the catch-up."""
    servers = [first, join(first, "south"), join(first, "east")]
    sinks = {name: all_sinks(hooks, real)[name] for name in ("json", "tls", "tcp", "mail", "alerts")}
    add_sinks(first, sinks)
    everywhere = " ".join(f"--server http://127.0.0.1:{server.port}" for server in servers[1:])
    spawn("tail", f"{WARDMESH} findings tail --after 0 -o ndjson {first.access} {everywhere}")
    real.stop()
    hooks.limit = FINDINGS // 5
    for site, (server, count) in enumerate(zip(servers, (FINDINGS - 2, 1, 1), strict=True), 1):
        server.replay(scans(site, count, RARE_ADDRESS))
    ids = [finding["id"] for finding in await_findings(first, FINDINGS)]
    until("a live sink beside the dead ones", lambda: len(hooks.requests["/json"]) >= hooks.limit)
    killed = kill_leader(servers)
    time.sleep(OUTAGE_SECONDS)
    killed.start()
    await_findings(first, len(sinks), "sink-failing")
    real.start()
    # A recovery between a dropped message and the probe that follows it at once would swap the two.
    until("a pause between attempts", lambda: 1 < time.monotonic() - hooks.last_request < 3)
    hooks.limit = float("inf")
    until("the catch-up", lambda: len(hooks.requests["/json"]) > FINDINGS // 5)
    kill_leader(servers).start()

    for name, (_, received) in sinks.items():
        await_texts(name, received, ids)
    await_texts("tail", lambda: json_lines("tail.out"), ids)
    keys = [change["key"] for change in json_lines("tail.out") if change["rule"] == RULE]
    for name in ("json", "tls", "tcp"):
        arrived = dict.fromkeys(re.findall(r"chg_\w+", str(sinks[name][1]())))
        assert [key for key in arrived if key in keys] == keys, f"{name} is out of order"
    until("recovery", lambda: not first("list findings --filter 'rule:sink-failing status:open'"))

    (of_scans,) = await_findings(first, 1, "campaign")
    first(f"hunts start {RARE_ADDRESS}")
    (campaign,) = (one for one in await_findings(first, 2, "campaign") if one["id"] != of_scans["id"])
    for flag in ("", "--redact"):
        bundle = first(f"findings export {campaign['id']} {flag}")
        check_stix(bundle, {"campaign", "identity", "indicator"})
        assert ("north" in str(bundle)) != bool(flag)


def check(scenario: Callable[[Server, Hooks, Receivers], None]) -> None:
    """Run a scenario with a new node and new receivers."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, contextlib.chdir(folder), CLEANUP:
        create_certificates()
        server, hooks, real = Server("north"), Hooks(), Receivers(SECRET)
        try:
            real.start()
            server.start()
            Path("north/sink-secrets/key").write_text(f"{SECRET}\n")
            Path("north/sink-secrets/slack").write_text(f"{hooks.url}/{SECRET}\n")
            scenario(server, hooks, real)
        except BaseException:
            for log in Path().glob("*.log"):
                print(f"--- {log}\n{log.read_text()[-1_000:]}")
            raise
    print(f"{scenario.__name__}: passed", flush=True)


def main() -> None:
    for scenario in {"formats": (formats, refusals), "outage": (outage, stalls)}[sys.argv[1]]:
        check(scenario)


if __name__ == "__main__":
    main()
