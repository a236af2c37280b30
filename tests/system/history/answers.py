"""ClickHouse must give the answers that the archive gave, within each caller's scope, until retention ends."""

import difflib
import json
import subprocess
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from fleet import EVER, Fleet, metric, say
from harness.nodes import Client, until
from harness.process import ENVIRONMENT
from servers import CLUSTER, Endpoint

# The shipper counts a repaired span again after ten seconds.
RECOUNT_SECONDS = 12


def difference(*answers: Any) -> str:
    before, after = (json.dumps(answer, indent=1).splitlines() for answer in answers)
    return "\n".join(list(difflib.unified_diff(before, after))[:30])


def ask(fleet: Fleet, clients: list[Client], events: list[Any], device: str) -> dict[str, Any]:
    node, middle = fleet.nodes[0], events[len(events) // 3]
    filters = [
        {"site": "b"},
        {"sensor": middle["sensor"], "after": middle["id"]},
        {"device": device},
        {"since": middle["observed_at"]},
        {"until": middle["observed_at"]},
    ]
    answers: dict[str, Any] = {str(one): node.rows("events", **{"since": EVER, **one}) for one in filters}
    assert all(answers.values())
    name = next(event["attributes"]["dns.query"] for event in events if "dns.query" in event["attributes"])
    address = next(event["device"]["ip"] for event in events if event["kind"] == "flow" and event["peer"]["ip"])
    for number, client in enumerate(clients):
        answers[f"events {number}"] = client(node, f"events list --all --since {EVER}")
    for number, client in enumerate(clients[:2]):
        hunt = fleet.hunt(node, f"--lookup {name} {address} 10.0.0.0/8 2001:db8::/32", client)
        assert hunt["hits"]
        answers[f"hunt {number}"] = [hunt[member] for member in ("events", "hits", "unsearched")]
    assert node.get(f"events/{middle['id']}") == middle
    for client in clients[1:]:
        client.refused(node, f"events get {events[0]['id']}", "not found")
    return answers


def count(server: Endpoint, table: str) -> int:
    return int(server.sql(f"SELECT count() FROM {table} FINAL"))


def empty_archive(fleet: Fleet, settings: dict[str, Any]) -> None:
    node = fleet.nodes[0]
    fleet.configure(1, **settings)
    node.start(fleet.build)
    fleet.cli(node, "cluster snapshot")
    until("an archive without events", lambda: metric(node, "store_size_bytes") < 10_000)


def check_losses(fleet: Fleet, server: Endpoint, settings: dict[str, Any], table: str, local: str) -> None:
    """Extend a span that has left the archive, then lose its archived part, and then all of it."""
    node, older = fleet.nodes[0], count(server, table)
    boundary = int(server.sql(f"SELECT max(log_index) FROM {table}"))
    fleet.configure(1 << 30, **settings)
    node.start(fleet.build)
    fleet.simulate(9)
    total = fleet.emitted()
    until("the newer events", lambda: older + metric(node, "history_shipped_events_total") == total)
    server.sql(f"CREATE TABLE {table}_kept ENGINE = Memory AS SELECT * FROM {table}")

    node.kill()
    server.sql(f"ALTER TABLE {local} DELETE WHERE log_index > {boundary}")
    until("the loss of the newer rows", lambda: count(server, table) == older)
    node.start(fleet.build)
    until("the repair of the newer rows", lambda: count(server, table) == total)
    time.sleep(RECOUNT_SECONDS)
    assert not node.rows("findings", rule="history-incomplete")

    server.sql(f"TRUNCATE TABLE {local}")
    until("the finding about lost rows", lambda: node.rows("findings", rule="history-incomplete"))
    until("the rows that the archive has", lambda: count(server, table) == total - older)
    fleet.cli.refused(node, "doctor", "exited with 1", "ClickHouse lacks events of")
    server.sql(f"INSERT INTO {table} SELECT * FROM {table}_kept")
    until("the restored rows", lambda: count(server, table) == total)


def check(fleet: Fleet, server: Endpoint, is_cluster: bool) -> None:
    node, database = fleet.nodes[0], fleet.folder.name
    table = f"`{database}`.events"
    local = f"{table}_local ON CLUSTER `{CLUSTER}`" if is_cluster else table
    settings = {"url": server.url, "database": database, "retention_days": 1}
    settings |= {"cluster": CLUSTER} if is_cluster else {}

    def stored() -> int:
        return count(server, table)

    fleet.start(1)
    fleet.simulate(8)
    grants = ("--role analyst --for b --site b", "--role analyst --for other --tenant other")
    tokens = (fleet.cli(node, f"credentials create {grant}")["token"] for grant in grants)
    clients = [fleet.cli, *(Client(fleet.build, token) for token in tokens)]
    events, device = node.rows("events", since=EVER), node.rows("devices")[0]["id"]
    expected = ask(fleet, clients, events, device)

    # Seals the file that is removed below, so that all its entries are shipped by then.
    fleet.cli(node, "cluster snapshot")
    fleet.configure(1 << 30, **settings)
    node.start(fleet.build)
    until("the existing archive", lambda: metric(node, "history_shipped_events_total") == len(events) == stored())
    assert metric(node, "history_failures_total") == 0
    server.sql(f"TRUNCATE TABLE {local}")
    until("the repair of lost rows", lambda: stored() == len(events))
    server.sql("SYSTEM STOP MERGES")
    server.sql(f"INSERT INTO {table} SELECT * FROM {table} WHERE position % 3 = 0")
    until("copies", lambda: int(server.sql(f"SELECT count() FROM {table}")) > len(events))

    empty_archive(fleet, settings)
    for question, answer in ask(fleet, clients, events, device).items():
        assert answer == expected[question], f"{question}: {difference(expected[question], answer)}"
    assert "missing" not in node.get("events", since=EVER)["meta"]
    server.sql("SYSTEM START MERGES")

    check_losses(fleet, server, settings, table, local)

    # The archive always keeps its newest file.
    fleet.cli(node, "cluster snapshot")
    empty_archive(fleet, settings)
    with TemporaryDirectory() as scratch:
        library = Path(scratch, "days.so")
        has_run = Path(scratch, "has-run")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("days.c")], check=True)
        ENVIRONMENT.update(LD_PRELOAD=str(library), HAS_RUN=str(has_run))
        node.start(fleet.build)
        del ENVIRONMENT["LD_PRELOAD"]
        until("the outage", lambda: any("was off for 2 days" in one["message"] for one in node.get("faults")["faults"]))
        # Retention is applied every ten seconds.
        time.sleep(12)
        assert stored() > 0, "an outage alone deleted events"
        has_run.touch()
        until("retention", lambda: stored() == 0)
        page = node.get("events", since=EVER)
        assert not page["data"] and page["meta"]["missing"][0]["reason"] == "expired", page
        fleet.kill()
    say(f"{database} on {server.sql('SELECT version()')}: {len(events)} events repaired, answered alike and expired")
