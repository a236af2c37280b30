"""A Wardmesh cluster with the sites `a` and `b`, each with a sensor."""

import json
import re
import time
from pathlib import Path
from typing import Any

from harness.load import Sensor
from harness.nodes import TIMEOUT, Client, Node, run, until
from servers import CLEANUP, PASSWORD, USER

EVER = "1970-01-01T00:00:00Z"
BEGAN = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGAN:4.0f} s  {text}", flush=True)


def metric(node: Node, name: str) -> float:
    return float(re.findall(rf"^wardmesh_{name} (\S+)", node.probe("metrics"), re.MULTILINE)[0])


class Fleet:
    def __init__(self, build: Path, folder: Path, size: int) -> None:
        folder.mkdir()
        self.build, self.folder, self.cli = build, folder, Client(build)
        run(build / "wardmesh", "certs", "create", folder / "ca")
        (folder / "password").write_text(PASSWORD + "\n")
        self.nodes = [Node(folder, number + 1) for number in range(size)]
        self.sensors = [Sensor(build, folder, site, self.nodes) for site in "ab"]
        CLEANUP.callback(self.kill)

    def configure(self, archive_bytes: int, **clickhouse: object) -> None:
        """Take effect at each node's next start."""
        text = f"[retention]\narchive_bytes={archive_bytes}\n"
        if clickhouse:
            clickhouse |= {"user": USER, "password_file": str(self.folder / "password")}
            text += "[history.clickhouse]\n"
            text += "".join(f"{key}={json.dumps(value)}\n" for key, value in clickhouse.items())
        for node in self.nodes:
            node.config.write_text(node.config.read_text().partition("[retention]")[0] + text)

    def start(self, size: int) -> None:
        """Initialise a cluster of the first `size` nodes and enrol the sensors."""
        first, members = self.nodes[0], self.nodes[:size]
        for node in members:
            node.start(self.build, "livez")
        init = f"cluster init --expect {size} --seeds {','.join(node.raft for node in members)}"
        self.cli = Client(self.build, self.cli(first, init)["admin_token"])
        for sensor in self.sensors:
            self.cli(first, f"sites add {sensor.site} --title {sensor.site}")
            token = self.cli(first, f"token create --site {sensor.site} --name {sensor.site}")["token"]
            run(sensor.program, "enroll", "--server", first.ingest, "--token", token, "--config", sensor.config)

    def simulate(self, hour: int) -> None:
        """Deliver a simulated hospital's traffic from each site."""
        for sensor in self.sensors:
            capture, start = sensor.home / "traffic.pcap", f"2026-01-05T{hour:02}:00:00Z"
            run(self.build / "wardmesh", "simulate", "--site", sensor.site, "--start", start, "-o", capture)
            assert sensor.replay(capture, "max").wait(TIMEOUT) == 0

    def batches(self) -> dict[tuple[str, int, str, int], int]:
        """Return the number of events in each batch that the sensors emitted."""
        return {
            (sensor.site, int(batch["epoch"], 16), batch["lane"], batch["seq"]): batch["events"]
            for sensor in self.sensors
            for batch in map(json.loads, sensor.ledger.read_text().splitlines())
            if batch["state"] == "emitted" and batch["events"]
        }

    def emitted(self) -> int:
        return sum(self.batches().values())

    def hunt(self, node: Node, words: str, client: Client | None = None) -> Any:
        number = (client or self.cli)(node, f"hunts start {words}")["id"]
        until("the end of a hunt", lambda: node.get(f"hunts/{number}")["state"] == "done")
        return node.get(f"hunts/{number}")

    def kill(self) -> None:
        for sensor in self.sensors:
            sensor.kill()
        for node in self.nodes:
            node.kill()
