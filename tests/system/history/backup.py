"""Without ClickHouse: incremental backup and restore of the archive, and Parquet as DuckDB reads it."""

import importlib
import shutil
from datetime import datetime
from typing import Any

from fleet import EVER, Fleet, say
from harness.nodes import until


def nanoseconds(time: str) -> int:
    return int(datetime.fromisoformat(time[:19] + "Z").timestamp()) * 10**9 + int(time[20:-1].ljust(9, "0"))


def check_parquet(fleet: Fleet, events: list[Any]) -> None:
    file = fleet.folder / "events.parquet"
    duckdb = importlib.import_module("duckdb").connect(config={"autoinstall_known_extensions": False})
    times = ("observed_at", "received_at")
    select = f"SELECT * REPLACE ({', '.join(f'epoch_ns({name}) AS {name}' for name in times)}) FROM '{file}'"
    fleet.cli(fleet.nodes[0], "events export --until 2000-01-01T00:00:00Z", file)
    assert duckdb.execute(select).fetchall() == []
    assert fleet.cli(fleet.nodes[0], "events export", file)["events"] == len(events)
    for row, event in zip(duckdb.execute(select).fetchall(), events, strict=True):
        flat = event | {name: nanoseconds(event[name]) for name in times}
        for part in ("device", "peer", "service"):
            flat |= {f"{part}_{name}": value for name, value in (flat.pop(part) or {}).items()}
        flat["attributes"] = {key: [one] if isinstance(one, str) else one for key, one in event["attributes"].items()}
        read = {column[0]: value for column, value in zip(duckdb.description, row, strict=True)}
        assert read == dict.fromkeys(read) | flat, (read, flat)
    say(f"DuckDB read {len(events)} events as the API lists them")


def check(fleet: Fleet) -> None:
    node, joiner = fleet.nodes
    files = f"{fleet.folder}/state.snapshot --archive {fleet.folder}/events"
    fleet.start(1)
    for count, hour in enumerate((8, 9), 1):
        fleet.simulate(hour)
        saved = fleet.cli(node, f"snapshot save {files}")["archive"]
        assert (saved["files"], saved["new_files"], saved["gaps"]) == (count, 1, 0), saved
    events, hits = node.rows("events", since=EVER), fleet.hunt(node, "--lookup 10.0.0.0/8")["hits"]
    check_parquet(fleet, events)

    oldest = min(fleet.folder.glob("events/*/*.wmar"))
    with oldest.open("r+b") as file:
        file.seek(oldest.stat().st_size // 2)
        file.write(b"damage")
    for verb in ("verify", f"restore --data {fleet.folder}/refused"):
        fleet.cli.refused(node, f"snapshot {verb} {files}", oldest.name, "damaged")
    oldest.unlink()
    fleet.cli(node, f"snapshot save {files}")
    fleet.cli(node, f"snapshot verify {files}")
    limited = f"snapshot save {fleet.folder}/other --archive {fleet.folder}/limited --archive-max-bytes 1"
    assert fleet.cli(node, limited)["archive"]["files"] == 1

    node.kill()
    shutil.rmtree(fleet.folder / node.name)
    fleet.cli(node, f"snapshot restore {files} --data {fleet.folder / node.name}")
    node.start(fleet.build)
    joiner.start(fleet.build, "livez")
    fleet.cli(node, f"cluster add {joiner.raft} --timeout 120")
    until("backfill", lambda: joiner.get("events")["meta"]["history_from"] <= 1)
    evidence = next(finding["evidence"][0] for finding in node.rows("findings") if finding["evidence"])
    for one in fleet.nodes:
        assert one.rows("events", since=EVER) == events and one.get(f"events/{evidence}") in events
        hunt = fleet.hunt(one, "--lookup 10.0.0.0/8")
        assert hits and hunt["hits"] == hits
        assert hunt["unsearched"][-1]["from"] >= events[-1]["received_at"], hunt["unsearched"]
    until(
        "rebuilt rollups",
        lambda: "history_from" not in (page := node.get("flows", since=EVER))["meta"] and page["data"],
    )
    fleet.simulate(10)
    assert len(joiner.rows("events", since=EVER)) == fleet.emitted()
    fleet.kill()
    say("a restored cluster has the events, evidence and hunt hits, and reports the time after the backup")
