"""Runs three nodes with live sensors and every leader task, kills the leader, and replaces a volume.

Usage: check.py BINARIES [MINUTES [DEVICES]], in new network and PID namespaces.
"""

import os
import re
import secrets
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from counterparts import LISTED, Counterparts
from harness.nodes import TIMEOUT, Client, Node, check_digests, run, until
from harness.process import CommandError
from mirror import Mirror
from users import User

BUILD = Path(sys.argv[1]).resolve()
MINUTES, DEVICES = map(int, [*sys.argv[2:], *("45", "100000")[len(sys.argv) - 2 :]])
SITES = {
    "a": "--view flat --episode worm --episode hl7-leak",
    "b": "--view routed --episode title-sweep --episode rogue-dhcp",
    "c": "--view tunnelled --episode monitoring",
}
# The share of frames that a site's mirror loses.
LOSSES = {"a": 0, "b": 0, "c": 0.03}
# Fleets that never name themselves add three devices for every two.
NAMED_AT_A_SITE = DEVICES * 2 // 5 // len(SITES)
# Each capture is replayed at this many packets a second, whatever its timestamps: its first minute has all devices boot.
RATE = DEVICES // 40
SIMULATED_MINUTES = MINUTES // 15 + 1
UPDATE_MINUTES = 3
WORK_UNITS_MAX = 4_000
SCANNED = 500
WARDS = 4

# A returning node applies its log while the others use both cores. The limit only ends a hang.
CATCH_UP_SECONDS = 600

# Memory has levelled off if the last fifth of the run needs at most this much more than the fifth before.
GROWTH_MAX = 1.1


def memory_mib(process: subprocess.Popen[bytes] | None) -> int:
    """The resident memory of a process and its children, without cached files."""
    assert process and process.poll() is None, "a process has exited by itself"
    pids = run("ps", "--no-headers", "-o", "pid", "--ppid", str(process.pid), "--pid", str(process.pid)).split()
    texts = (Path(f"/proc/{pid}/status").read_text() for pid in pids)
    return sum(int(size) for text in texts for size in re.findall(r"RssAnon:\s+(\d+)", text)) // 1024


def query_cache_mib(node: Node) -> int:
    (size,) = re.findall(r"^wardmesh_query_cache_bytes (\d+)$", node.probe("metrics"), re.MULTILINE)
    return int(size) >> 20


class Soak:
    def __init__(self, folder: Path) -> None:
        self.folder, self.counterparts = folder, Counterparts()
        *self.nodes, self.spare = [Node(folder, number) for number in range(1, 5)]
        self.sensors = [Mirror(BUILD, folder, site, [*self.nodes, self.spare]) for site in SITES]
        self.cli, self.users = Client(BUILD), list[User]()
        self.memory: dict[str, list[int]] = {}
        self.failovers: list[tuple[float, float]] = []
        self.simulated = 0
        self.grades: dict[str, set[str]] = {site: set() for site in SITES}

    def start(self) -> None:
        first, url = self.nodes[0], self.counterparts.url
        run(BUILD / "wardmesh", "certs", "create", self.folder / "ca")
        key = self.folder / "account.key"
        key.write_text(secrets.token_hex(32))
        (self.folder / "secrets").mkdir()
        (self.folder / "secrets/counterpart").write_text(secrets.token_hex(16))
        for node in (*self.nodes, self.spare):
            config = node.config.read_text().replace("[http]\n", f'[http]\naccount_key="{key}"\n')
            node.config.write_text(f'{config}[delivery]\nsecrets="{self.folder}/secrets"\n')
        for node in self.nodes:
            node.start(BUILD, "livez")
        seeds = ",".join(node.raft for node in self.nodes)
        self.cli = Client(BUILD, self.cli(first, f"cluster init --expect 3 --seeds {seeds}")["admin_token"])
        for sensor in self.sensors:
            self.cli(first, f"sites add {sensor.site} --title {sensor.site}")
            size = f"--devices {NAMED_AT_A_SITE} --minutes {SIMULATED_MINUTES} --ordinary-it --fleets"
            self.simulated += sensor.simulate(f"{size} {SITES[sensor.site]}", LOSSES[sensor.site])
            sensor.listen(self.cli(first, f"token create --site {sensor.site} --name {sensor.site}")["token"])
        self.cli(first, "detection set --learning-period 5m --reason soak")
        self.cli(first, f"sinks add findings --type webhook --url {url}/findings --topic findings")
        self.cli(first, f"sinks add others --type webhook --url {url}/others --topic exposures,audit,heartbeat,work,views")
        self.cli(first, f"connectors add cmms --type list --url {url}/equipment.csv --every 5m")
        add = "connectors add --secret-file counterpart"
        self.cli(first, f"{add} isac --type taxii --url {url}/taxii/collections/1/ --every 5m")
        self.cli(first, f"{add} desk --type redmine --url {url}/redmine --project biomed --work * --findings rule:incident")
        self.users = [User(seed, lambda: self.nodes) for seed in range(3)]
        for seed, scope in enumerate(("", "--site a")):
            invite = f"people invite user-{seed}@example.org --name user-{seed} --role analyst {scope}"
            self.users[seed].accept(self.cli(first, invite)["path"])
        token = self.cli(first, "credentials create --role analyst --for display")["token"]
        self.users[2].sign_in("/console/sign-in", token=token)
        for user in self.users:
            user.start()

    def update_feeds(self) -> None:
        self.counterparts.revision += 1
        self.cli(self.nodes[0], f"advisories update --nvd-url {self.counterparts.url}/nvd/")
        devices = self.nodes[0].get("devices", site="a", limit=SCANNED)["data"]
        flaw, report = f"{self.counterparts.revision},CVE-2099-{1000 + self.counterparts.revision}", self.folder / "scan.csv"
        rows = (f"{flaw},High,{ip},Invented flaw\n" for device in devices for ip in device["ips"][:1])
        report.write_text(f"Plugin ID,CVE,Risk,Host,Name\n{''.join(rows)}")
        self.cli(self.nodes[0], "scans import --site a", report)

    def plan_work(self) -> None:
        actions = self.nodes[0].get("risks/actions")["data"]
        remedy = next(action["key"] for action in actions if action["devices"] <= WORK_UNITS_MAX)
        self.cli(self.nodes[0], "work create --owner user-0@example.org --remedy", remedy)
        self.cli(self.nodes[0], "views save pumps --class infusion-pump --notify --sink others")
        self.cli(self.nodes[0], "views save grave --list findings --filter severity:>=high --notify --sink others")
        self.cli(self.nodes[0], "views save urgent --list exposures --filter urgency:now --notify --sink others")

    def answer_questions(self) -> None:
        """Accepts one proposal of each kind, and links a model to a product."""
        first = self.nodes[0]
        proposals = {one["kind"]: one["id"] for one in first.rows("questions") if one["proposed"]}
        for kind, question in proposals.items():
            print(f"answering a question of the kind {kind}")
            self.cli(first, f"questions answer {question}")
        pump = next(device for device in first.each("devices", **{"class": "infusion-pump"}) if device["model"])
        self.cli(first, "models link", pump["model"], "--vendor", pump["vendor"], "--is", "example:dripline")

    def name_fleet(self) -> None:
        """The largest group of look-alikes is that of the pumps."""
        first = self.nodes[0]
        question = max(first.rows("questions", kind="look-alikes"), key=lambda one: int(one["devices"]))
        print(f"naming {question['devices']} look-alikes")
        self.cli(first, f"questions answer {question['id']} infusion-pump")
        sample = f"devices/{question['samples'][0]}"
        until("the fleet's class", lambda: first.get(sample)["class"] == "infusion-pump")

    def segment_wards(self) -> None:
        first = self.nodes[0]
        pumps = first.get("devices", site="b", limit=1000, **{"class": "infusion-pump"})["data"]
        networks = sorted({f"{ip.rpartition('.')[0]}.0/24" for pump in pumps for ip in pump["ips"] if "." in ip})
        self.cli(first, f"policies learn wards --site b --network {','.join(networks[:WARDS])}")
        self.cli(first, "policies simulate wards --site b")
        self.cli(first, "policies approve wards --site b --accept short-history,open-needs,no-second-approver")
        self.cli(first, "policies confirm wards --site b --format nftables")

    def segment(self) -> None:
        self.cli(self.nodes[0], "policies learn analysers --class lab-analyser --level boundary --site a")
        for verb in ("simulate", "approve --accept short-history,open-needs", "confirm --format nftables"):
            self.cli(self.nodes[0], f"policies {verb} analysers --site a")

    def back_up(self) -> None:
        self.cli(self.nodes[0], "snapshot save --max-age 26h --rollups", self.folder / "backup")

    def is_serving(self) -> bool:
        return all(node.probe("readyz") and node.get("figures") for node in self.nodes)

    @contextmanager
    def failover(self, seconds: int) -> Iterator[None]:
        """Lasts until every node is ready and has built what its first page needs."""
        began = time.monotonic()
        yield
        until("every node", self.is_serving, seconds)
        self.failovers.append((began, time.monotonic()))
        print(f"all nodes answer again after {time.monotonic() - began:.0f} s")

    def leader(self) -> Node:
        name = f"n{self.nodes[0].get('cluster')['leader']}"
        return next(node for node in self.nodes if node.name == name)

    def kill_leader(self) -> None:
        leader = self.leader()
        print(f"killing the leader, {leader.name}")
        with self.failover(CATCH_UP_SECONDS):
            leader.kill()
            time.sleep(20)
            leader.spawn(BUILD)

    def replace_volume(self) -> None:
        lost = self.leader()
        print(f"replacing the leader, {lost.name}, with an empty node")

        def is_replaced() -> bool:
            try:
                self.cli(self.nodes[0], f"cluster replace {lost.name[1:]} --yes --with {self.spare.raft}")
            except CommandError as error:
                print(error)
                return False
            return True

        with self.failover(TIMEOUT):
            lost.kill()
            shutil.rmtree(self.folder / lost.name)
            self.nodes = [node for node in self.nodes if node is not lost]
            self.spare.start(BUILD, "livez")
            until("the replacement", is_replaced)
            self.nodes = [*self.nodes, self.spare]

    def run(self) -> None:
        steps = [
            (MINUTES // 6, self.plan_work),
            (MINUTES // 5, self.answer_questions),
            (MINUTES // 4, self.kill_leader),
            (MINUTES // 3, self.segment),
            (MINUTES // 3, self.name_fleet),
            (MINUTES * 2 // 5, self.replace_volume),
            (MINUTES // 2, self.segment_wards),
            (MINUTES // 2, self.back_up),
        ]
        players, began = [sensor.play(RATE, MINUTES) for sensor in self.sensors], time.monotonic()
        for minute in range(1, MINUTES + 1):
            time.sleep(max(0, began + 60 * minute - time.monotonic()))
            if minute % UPDATE_MINUTES == 1:
                self.update_feeds()
            for step in (step for at, step in steps if at == minute):
                step()
            sizes = {node.name: memory_mib(node.process) for node in self.nodes}
            sizes |= {f"sensor {sensor.site}": memory_mib(sensor.process) for sensor in self.sensors}
            for name, size in sizes.items():
                self.memory.setdefault(name, []).append(size)
            for sensor in self.nodes[0].rows("sensors"):
                self.grades[sensor["site"]].update(fault["kind"] for fault in sensor["mirror_faults"])
            caches = {node.name: query_cache_mib(node) for node in self.nodes}
            print(f"minute {minute}, leader {self.leader().name}, MiB: {sizes}; of that, query caches: {caches}")
        assert all(player.wait(TIMEOUT) == 0 for player in players)

    def check_events(self) -> None:
        for sensor in self.sensors:
            sensor.drain()
        check_digests(self.nodes)
        # The new node got its archive from the others.
        for sensor in self.sensors:
            sensor.check_stored(self.spare)
        for node, sensor in zip(self.nodes[:2], self.sensors, strict=False):
            sensor.check_stored(node)

    def check_results(self) -> None:
        first, counterparts = self.nodes[0], self.counterparts
        devices, findings = sum(1 for _ in first.each("devices")), first.rows("findings")
        print(f"{devices} devices; findings: {dict(Counter(finding['rule'] for finding in findings))}")
        assert self.simulated * 0.98 <= devices <= self.simulated * 1.02, self.simulated
        titles = Counter((finding["rule"], finding["title"], *finding["sites"]) for finding in findings)
        assert findings and max(titles.values()) == 1, titles.most_common(3)
        until("every finding's webhook", lambda: {finding["id"] for finding in findings} <= counterparts.announced)
        repeated = counterparts.deliveries.total() - len(counterparts.deliveries)
        print(f"{len(counterparts.deliveries)} webhooks, and {repeated} repeated with the same key")
        assert [one["entries"] for one in first.rows("devices/lists")] == [LISTED]
        connectors = first.rows("connectors")
        assert [one["status"] in ("ok", "running") for one in connectors] == [True] * 3, connectors
        markers = Counter(ticket["subject"].rsplit("[")[-1] for ticket in counterparts.tickets)
        print(f"{len(markers)} tickets")
        assert set(markers.values()) == {1} and all(one["ticket"] for one in first.rows("work-items")), markers
        assert {one["key"]: one["value"] for one in first.rows("figures")}["segmented"] > 0
        self.cli(first, "audit verify")

    def check_grades(self) -> None:
        print(f"mirror faults: {self.grades}")
        # A sensor that waits for a busy core does drop packets.
        found = {site: kinds - {"dropped_packets"} for site, kinds in self.grades.items()}
        assert found == {site: {"lost_packets"} if share else set() for site, share in LOSSES.items()}

    def check_users(self) -> None:
        for user in self.users:
            user.stopped.set()
            user.join()
        seconds = [one for user in self.users for one in user.seconds]
        statuses = sum((user.statuses for user in self.users), Counter[int]())
        print(f"console pages by status: {dict(statuses)}; p95 {statistics.quantiles(seconds, n=20)[-1]:.2f} s")
        failures = [failure for user in self.users for failure in user.failures]
        for began, ended, what in (one for user in self.users for one in user.unanswered):
            if not any(began < end and start < ended for start, end in self.failovers):
                failures.append(f"{what}, after {ended - began:.0f} s and outside a failover")
        assert not failures and len(seconds) > 0.9 * statuses.total(), failures[:20]

    def check_memory(self) -> None:
        fifth, growths = MINUTES // 5, []
        for name in (*(node.name for node in self.nodes), *(f"sensor {site}" for site in SITES)):
            sizes = self.memory[name]
            before, last = statistics.median(sizes[-2 * fifth : -fifth]), statistics.median(sizes[-fifth:])
            print(f"{name}: {before} MiB, then {last} MiB; at most {max(sizes)} MiB")
            growths.append(last / before)
        assert max(growths) <= GROWTH_MAX, growths


def main(folder: Path) -> None:
    soak, failed = Soak(folder), []
    try:
        soak.start()
        soak.run()
        for check in (soak.check_users, soak.check_memory, soak.check_grades, soak.check_events, soak.check_results):
            try:
                check()
            except (AssertionError, OSError, CommandError) as error:
                failed.append(f"{check.__name__}: {error!r}")
        assert not failed, failed
    except Exception:
        for log in sorted(folder.glob("*.log")):
            print(f"--- {log.name}", *log.read_text().splitlines()[-10:], sep="\n")
        raise


if os.getpid() != 1:
    sys.exit("this makes interfaces and leaves its processes to the kernel, so it runs only in new namespaces")
run("ip", "link", "set", "lo", "up")
with tempfile.TemporaryDirectory(prefix="wardmesh-soak-", ignore_cleanup_errors=True) as name:
    main(Path(name))
