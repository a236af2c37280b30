"""Sensors that replay simulated traffic, and the comparison of their ledgers with a node's events."""

import json
import subprocess
from collections import Counter
from pathlib import Path

from harness.nodes import TIMEOUT, Node, run, until
from harness.process import ENVIRONMENT


class Sensor:
    """The only sensor of a site."""

    def __init__(self, build: Path, folder: Path, site: str, nodes: list[Node]) -> None:
        self.build, self.site, self.ingest = build, site, nodes[0].ingest
        self.home, self.log = folder / site, folder / f"sensor-{site}.log"
        self.config, self.ledger = self.home / "sensor.toml", self.home / "ledger"
        self.program = build / "wardmesh-sensor"
        self.process: subprocess.Popen[bytes] | None = None
        self.home.mkdir()
        self.config.write_text(
            f'[identity]\ncertificate="{self.home}/id/identity.pem"\nkey="{self.home}/id/identity.pem"\n'
            f'authority="{self.home}/id/authority.pem"\n[spool]\nfolder="{self.home}/spool"\n'
            f"[uplink]\naddresses={json.dumps([node.ingest for node in nodes])}\nbackoff_max_ms=2000\n"
        )

    def enrol(self, token: str) -> None:
        run(self.program, "enroll", "--server", self.ingest, "--token", token, "--config", self.config)

    def start(self, token: str) -> None:
        """Enrol, then replay ten hours of traffic over twenty minutes."""
        self.enrol(token)
        capture = self.home / "traffic.pcap"
        simulate = (self.build / "wardmesh", "simulate", "--site", self.site, "-o", capture)
        # In a complete capture, a device moves between the sites and raises a finding.
        run(*simulate)
        assert self.replay(capture, "max").wait(TIMEOUT) == 0, f"the replay at site {self.site} failed"
        run(*simulate, "--minutes", "600", "--start", "2026-01-05T09:00:00Z")
        self.replay(capture, "30x")

    def replay(self, capture: Path, speed: str) -> subprocess.Popen[bytes]:
        command = (self.program, "replay", capture, "--speed", speed, "--config", self.config, "--ledger", self.ledger)
        with self.log.open("a") as log:
            again = ENVIRONMENT | {"WARDMESH_REPLAY_AGAIN": "true"}
            self.process = subprocess.Popen(command, env=again, stdout=log, stderr=log)
        return self.process

    def drain(self) -> None:
        """Stop the traffic and deliver the rest of the spool, by replaying a capture without packets."""
        assert self.process and self.process.poll() is None, f"the load of site {self.site} ended early"
        self.process.terminate()
        self.process.wait(TIMEOUT)
        empty = self.home / "empty.pcap"
        with (self.home / "traffic.pcap").open("rb") as capture:
            empty.write_bytes(capture.read(24))
        assert self.replay(empty, "max").wait(TIMEOUT) == 0, f"the spool of site {self.site} was not delivered"

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def events(self, state: str) -> Counter[tuple[str, str, int, int]]:
        """Return the events that the ledger records as `emitted` or `acked`."""
        lines = self.ledger.read_text().split("\n")[:-1] if self.ledger.exists() else []
        return Counter(
            (batch["epoch"], batch["lane"], batch["seq"], position)
            for batch in map(json.loads, lines)
            if batch["state"] == state
            for position in range(batch["events"])
        )

    def await_progress(self) -> None:
        before = self.events("acked").total()
        until(f"acknowledgements at site {self.site}", lambda: self.events("acked").total() > before)

    def check_stored(self, node: Node) -> None:
        """Check that a node holds every emitted event exactly once."""
        emitted = self.events("emitted")
        rows = node.each("events", site=self.site, since="2026-01-01T00:00:00Z")
        stored = Counter((row["epoch"], row["lane"], row["seq"], row["position"]) for row in rows)
        lost, extra = (emitted - stored).total(), (stored - emitted).total()
        print(f"{node.name}, site {self.site}: {emitted.total()} events, {lost} lost, {extra} extra")
        assert emitted and stored == emitted == self.events("acked")
