"""Ingest while the leader, a replica and a whole shard are killed. Every event must be stored once."""

import struct
import time
from collections.abc import Callable
from pathlib import Path

from fleet import EVER, Fleet, metric, say
from harness.nodes import TIMEOUT, Node, until
from servers import CLUSTER, Server

# Appears only inside the first captures.
INDICATOR = "203.0.113.77"
ROUNDS, DEVICES, PEERS = 12, 250, 4
# Longer than a sensor keeps or sums a flow.
FLOW_SECONDS = 1_300


def datagram(site: int, device: int, peer: bytes) -> bytes:
    """Return a pcap record without its time."""
    frame = bytes([0, 0, 12, site, 0, peer[3], 0, 9, 251, site, 1, device])
    frame += struct.pack("!HBBHIBBH", 0x800, 0x45, 0, 32, 0, 64, 17, 0) + bytes([10, site, 1, device]) + peer
    frame += struct.pack("!4HI", 40_000 + device, 7_000, 12, 0, 0)
    return struct.pack("<II", len(frame), len(frame)) + frame


class Scenario:
    def __init__(self, fleet: Fleet, servers: list[Server], events: int) -> None:
        self.fleet, self.servers, self.events = fleet, servers, events
        self.steps = 0

    def write_capture(self, path: Path, site: int, steps: int) -> None:
        """Write `steps` bursts in which each device starts a flow to each peer."""
        peers = [bytes([10, site, 0, peer + 1]) for peer in range(PEERS)]
        records = [datagram(site, device + 1, peer) for device in range(DEVICES) for peer in peers]
        with path.open("wb") as out:
            out.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1))
            for step in range(self.steps, self.steps + steps):
                extra = [] if step else [datagram(site, 1, bytes(map(int, INDICATOR.split("."))))]
                second = 1_750_000_000 + step * FLOW_SECONDS
                out.writelines(struct.pack("<II", second, 97 * at) + one for at, one in enumerate(records + extra))

    def deliver(self, fault: Callable[[], None] = lambda: None) -> None:
        """Deliver one round, with a fault after its first acknowledgement."""
        fleet, steps = self.fleet, max(1, self.events // (ROUNDS * 2 * DEVICES * PEERS))
        ledger = fleet.sensors[0].ledger
        known = ledger.stat().st_size if self.steps else 0
        for site, sensor in enumerate(fleet.sensors):
            self.write_capture(sensor.home / "flows.pcap", site + 1, steps)
        self.steps += steps
        replays = [sensor.replay(sensor.home / "flows.pcap", "max") for sensor in fleet.sensors]
        until("an acknowledgement", lambda: b"acked" in ledger.read_bytes()[known:])
        fault()
        assert [replay.wait(3 * TIMEOUT) for replay in replays] == [0, 0]
        # Seals an archive file, so that small archives turn over too.
        for node in fleet.nodes:
            fleet.cli(node, "cluster snapshot")
        say(f"{fleet.emitted()} events delivered")

    def leader(self) -> Node:
        until("a leader", lambda: any(metric(node, "raft_is_leader") for node in self.fleet.nodes))
        return max(self.fleet.nodes, key=lambda node: metric(node, "raft_is_leader"))

    def kill_leader(self) -> None:
        leader = self.leader()
        leader.kill()
        others = [node for node in self.fleet.nodes if node is not leader]
        until("a new leader", lambda: any(metric(node, "raft_is_leader") for node in others))
        leader.start(self.fleet.build)
        say(f"the leader {leader.name} was killed and replaced")

    def catch_up(self) -> None:
        emitted = self.fleet.emitted()
        until("shipping", lambda: int(self.servers[1].sql("SELECT count() FROM wardmesh.events")) >= emitted)

    def lose_shard(self) -> None:
        """Kill the only server of a shard. Answers must name the period, and must prove that the archive lacks it."""
        fleet, node = self.fleet, self.fleet.nodes[0]
        first = node.get("events", since=EVER, limit=1)["data"][0]
        self.deliver(self.servers[2].kill)
        page = node.get("events", since=EVER, limit=1)
        assert page["data"][0] != first, "the archive still holds everything: use more events or a smaller archive"
        (missing,) = page["meta"]["missing"]
        assert missing["reason"] == "unavailable", missing
        assert missing["from"][:19] <= first["observed_at"][:19] <= missing["until"][:19], missing
        hunt = fleet.hunt(node, f"--lookup {INDICATOR}")
        assert not hunt["hits"] and hunt["unsearched"][-1]["until"] >= missing["until"], hunt
        fleet.cli.refused(node, f"hunts get {hunt['id']}", "exited with 8", "the hunt is incomplete")
        fleet.cli.refused(node, f"events get {first['id']} --timeout 2", "ClickHouse is unavailable")
        export = f"events export {fleet.folder}/part.parquet --until 2025-06-15T15:07:00Z"
        fleet.cli.refused(node, export, "exited with 8", "may be missing: unavailable")
        until("the finding", lambda: node.rows("findings", rule="history-lagging", status="open"))
        assert metric(node, "history_lag_seconds") > 0
        say(f"without a shard, answers report {missing}")
        self.servers[2].start()
        self.catch_up()
        until("its resolution", lambda: not node.rows("findings", rule="history-lagging", status="open"))

    def check_stored(self) -> None:
        fleet, node = self.fleet, self.fleet.nodes[0]
        until("no lag", lambda: metric(node, "history_lag_seconds") == 0)
        for server in self.servers:
            server.sql("SYSTEM SYNC REPLICA wardmesh.events_local")
        counts = [int(server.sql("SELECT count() FROM wardmesh.events_local FINAL")) for server in self.servers]
        assert counts[0] == counts[1] and all(counts), counts
        key = "site, epoch, lane, seq"
        lines = self.servers[0].sql(f"SELECT {key}, count() FROM wardmesh.events FINAL GROUP BY {key}").splitlines()
        stored = {(site, int(epoch), lane, int(seq)): int(n) for site, epoch, lane, seq, n in map(str.split, lines)}
        assert stored == fleet.batches(), (sum(stored.values()), fleet.emitted())
        say(f"{fleet.emitted()} events emitted; the shards hold {counts[0]} and {counts[2]}, each once")

        began = time.monotonic()
        hunt = fleet.hunt(node, INDICATOR)
        assert hunt["events"] == fleet.emitted() and not hunt["incomplete"], hunt
        assert [(hit["site"], hit["count"]) for hit in hunt["hits"]] == [("a", 1), ("b", 1)], hunt
        assert [period["from"] for period in hunt["unsearched"]] == [None], hunt
        say(f"a hunt searched them in {time.monotonic() - began:.1f} s and found the indicator")
        evidence = node.rows("findings", rule="indicator-seen")[0]["evidence"][0]
        assert all(one.get(f"events/{evidence}")["peer"]["ip"] == INDICATOR for one in fleet.nodes)


def check(fleet: Fleet, servers: list[Server], events: int, archive_bytes: int) -> None:
    fleet.configure(archive_bytes, url=servers[0].url, fallback_urls=[servers[1].url], cluster=CLUSTER)
    fleet.start(3)
    scenario = Scenario(fleet, servers, events)
    for fault in (lambda: None, scenario.kill_leader):
        scenario.deliver(fault)
        scenario.catch_up()
    servers[1].sql("SYSTEM SYNC REPLICA wardmesh.events_local")
    shipped = metric(scenario.leader(), "history_shipped_events_total")
    scenario.deliver(servers[0].kill)
    until("the fallback server", lambda: metric(scenario.leader(), "history_shipped_events_total") > shipped)
    servers[0].start()
    scenario.catch_up()
    while fleet.emitted() < events - events // ROUNDS:
        scenario.deliver()
        scenario.catch_up()
    scenario.lose_shard()
    while fleet.emitted() < events:
        scenario.deliver()
        scenario.catch_up()
    scenario.check_stored()
    fleet.kill()
