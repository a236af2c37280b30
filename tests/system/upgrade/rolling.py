"""Rolls three loaded nodes from a release to this build, back and forward, then upgrades the cluster.

Usage: rolling.py RELEASED_BINARIES CURRENT_BINARIES.
A release with this build's own apply version must be refused nowhere, also after `cluster upgrade`.
The apply version, two of the three sensors, all tokens and, except for backups, the CLI are the release's.
"""

import signal
import socket
import sys
import tempfile
from functools import partial
from http.server import ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

from harness.load import Sensor
from harness.nodes import TIMEOUT, Client, Node, check_digests, run, until
from writes import write_everything
from writes_v3 import EquipmentList
from writes_v6 import WritesV6

# That of the release.
APPLY_VERSION = 6


def latest_backup(node: Node) -> dict[str, Any]:
    """Return the cluster's record of its latest backup, or an empty one."""
    return node.get("cluster", consistency="linearizable").get("latest_backup") or {}


class Scenario:
    """A cluster of three, a spare node, two busy sensors and one that enrols after the upgrade."""

    def __init__(self, old: Path, new: Path, folder: Path) -> None:
        self.old, self.new, self.folder = old, new, folder
        *self.nodes, self.spare = [Node(folder, number) for number in range(1, 5)]
        builds = {"a": old, "b": new, "c": old}
        *self.sensors, self.late = [Sensor(build, folder, site, self.nodes) for site, build in builds.items()]
        self.cli = self.viewer = Client(old)
        self.current_cli = Client(new)
        self.has_upgrade = True
        self.rounds: list[WritesV6] = []
        self.tokens: dict[str, str] = {}
        self.backup: dict[str, Any] = {}
        # The receiver of all sinks. Nothing reads it: the kernel drops what its buffer cannot hold.
        self.syslog = socket.socket(type=socket.SOCK_DGRAM)
        self.syslog.bind(("127.0.0.1", 0))
        self.cmms = ThreadingHTTPServer(("127.0.0.1", 0), EquipmentList)
        Thread(target=self.cmms.serve_forever, daemon=True).start()

    def initialise(self) -> None:
        first = self.nodes[0]
        run(self.old / "wardmesh", "certs", "create", self.folder / "ca")
        init = f"cluster init --expect 3 --seeds {','.join(node.raft for node in self.nodes)}"
        for node in self.nodes:
            node.start(self.new if node is first else self.old, "livez")
        self.has_upgrade = first.newest_apply_version() > APPLY_VERSION
        if self.has_upgrade:
            self.cli.refused(first, init, "older build", "(n2,", "(n3,")
        first.start(self.old, "livez")
        token = self.cli(first, init)["admin_token"]
        self.cli, self.current_cli = Client(self.old, token), Client(self.new, token)
        self.viewer = Client(self.old, self.cli(first, "credentials create --role viewer --for reports")["token"])
        for site in "abc":
            self.cli(first, f"sites add {site} --title {site}")
            self.tokens[site] = self.cli(first, f"token create --site {site} --name {site} --ttl 1d")["token"]
        for sensor in self.sensors:
            sensor.start(self.tokens[sensor.site])
        self.write(first)

    def write(self, node: Node) -> None:
        """Send every kind of write that the release accepts to `node`."""
        write_everything(self.cli, node, self.folder)
        syslog = f"127.0.0.1:{self.syslog.getsockname()[1]}"
        self.rounds.append(WritesV6(self.cli, node, self.folder, syslog, f"127.0.0.1:{self.cmms.server_port}"))
        self.rounds[-1].write_all()

    def back_up(self) -> None:
        """Save and verify a backup through a follower, and check that every node records it."""
        leader = self.nodes[0].get("cluster", consistency="linearizable")["leader"]
        follower = next(node for node in self.nodes if node.name != f"n{leader}")
        file = self.folder / "backup.snapshot"
        size = self.current_cli(follower, "snapshot save", file)["bytes"]
        run(self.new / "wardmesh", "snapshot", "verify", file)
        until("the record of a backup", lambda: latest_backup(follower).get("bytes") == size)
        self.backup = latest_backup(follower)
        assert self.backup["at"], self.backup
        self.check_backup()

    def check_backup(self) -> None:
        for node in self.nodes:
            recorded = latest_backup(node)
            assert recorded == self.backup, f"{node.name} has the latest backup {recorded}, not {self.backup}"

    def restart(self, node: Node, build: Path) -> None:
        """Restart a node from a snapshot and a log tail, make it the leader, and write through it."""
        print(f"{node.name} restarts on the {'released' if build == self.old else 'current'} build")
        self.cli(node, "cluster snapshot")
        self.sensors[0].await_progress()
        node.start(build)
        check_digests(self.nodes)
        self.cli(node, f"cluster transfer-leader --to {node.get('cluster')['node_id']}")
        self.write(node)
        for sensor in self.sensors:
            sensor.await_progress()
        assert self.viewer(node, "list devices")
        check_digests(self.nodes)

    def roll(self) -> None:
        first, second, last = self.nodes
        for build in (self.new, self.old):
            for node in self.nodes:
                self.restart(node, build)
        self.restart(first, self.new)
        self.restart(second, self.new)
        if self.has_upgrade:
            self.refuse_early_upgrade()
        self.restart(last, self.new)

    def refuse_early_upgrade(self) -> None:
        first, second, last = self.nodes
        print("the upgrade is refused beside an old follower, an old leader and a stopped node")
        self.cli.refused(second, "cluster upgrade", "older build", "(n3,")
        self.cli(first, "cluster transfer-leader --to 3")
        self.cli.refused(first, "cluster upgrade", "older build", "(n3,")
        last.stop()
        self.cli.refused(first, "cluster upgrade", "unreachable", "(n3,")
        last.start(self.old)

    def stay(self) -> None:
        """Without a newer apply version, `cluster upgrade` changes nothing, and the release can still return."""
        first, _, last = self.nodes
        upgraded = self.cli(first, "cluster upgrade")
        assert upgraded["was"] == upgraded["apply_version"] == APPLY_VERSION, upgraded
        self.back_up()
        for build in (self.old, self.new):
            self.restart(last, build)
        self.late.start(self.tokens[self.late.site])
        self.late.await_progress()

    def upgrade(self) -> None:
        first, _, last = self.nodes
        print("an old learner may join, and blocks the upgrade until it is removed")
        self.spare.start(self.old, "livez")
        self.cli(first, f"cluster add --learner {self.spare.raft}")
        self.cli.refused(first, "cluster upgrade", "older build", "(n4,")
        self.cli(first, "cluster remove 4 --yes")
        self.spare.kill()
        self.back_up()
        check_digests(self.nodes)

        upgraded = self.cli(first, "cluster upgrade")
        print(f"upgraded: {upgraded}")
        assert upgraded["was"] == APPLY_VERSION < upgraded["apply_version"]
        self.check_backup()
        self.back_up()
        check_digests(self.nodes)

        print("the released build can neither join nor start on an upgraded volume")
        self.spare = Node(self.folder, 5)
        self.spare.start(self.old, "livez")
        for words in ("add", "add --learner", "replace 2 --yes --with"):
            self.cli.refused(first, f"cluster {words} {self.spare.raft}", "older build", "(n5,")
        assert last.spawn(self.old).wait(TIMEOUT) != 0
        assert "update this node" in last.log.read_text()
        last.start(self.new)
        self.late.start(self.tokens[self.late.site])
        self.restart(first, self.new)
        self.late.await_progress()

    def verify(self) -> None:
        def compared_both_peers(node: Node) -> bool:
            return "\nwardmesh_state_digest_peers 2\n" in node.probe("metrics")

        sensors = [*self.sensors, self.late]
        for sensor in sensors:
            sensor.drain()
        check_digests(self.nodes)
        self.check_backup()
        for node in self.nodes:
            for sensor in sensors:
                sensor.check_stored(node)
            for writes in self.rounds:
                writes.check_stored(node)
            until("the nodes' own digest comparison", partial(compared_both_peers, node))
            assert "\nwardmesh_state_digest_mismatches 0\n" in node.probe("metrics")
            assert "state digests differ" not in node.log.read_text()
            self.cli(node, "audit verify")

    def close(self) -> None:
        for sensor in (*self.sensors, self.late):
            sensor.kill()
        for node in (*self.nodes, self.spare):
            node.kill()
        self.syslog.close()
        self.cmms.shutdown()
        self.cmms.server_close()


def main(old: str, new: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="wardmesh-upgrade-") as folder:
        scenario = Scenario(Path(old).resolve(), Path(new).resolve(), Path(folder))
        try:
            scenario.initialise()
            scenario.roll()
            if scenario.has_upgrade:
                scenario.upgrade()
            else:
                scenario.stay()
            scenario.verify()
        except Exception:
            for log in sorted(Path(folder).glob("*.log")):
                print(f"--- {log.name}", *log.read_text().splitlines()[-10:], sep="\n")
            raise
        finally:
            scenario.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
