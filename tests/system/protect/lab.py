"""A ward and a campus in network namespaces. This process's namespace routes between them and runs Wardmesh."""

import json
import os
import re
import shlex
import shutil
import subprocess
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness.process import Runner, Waiter

PROGRAM = Path(os.environ["WARDMESH_BIN"], "wardmesh").resolve()
HERE = Path(__file__).resolve().parent
SHARED_DATA = HERE.parents[3] / "shared/data"
DEVICE = ["10.1.0.10", "fd01::10"]
PEER = ["10.2.0.5", "fd02::5"]
STRANGER = ["10.3.0.66", "fd03::66"]
SERVER = "http://127.0.0.1:8443"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
SURICATA = "%YAML 1.1\n---\nexception-policy: ignore\nunix-command: {enabled: no}\n"
run = Runner(timeout=180)
attempt = run.attempt
wait_for = Waiter(timeout=90, pause=0.3)


def succeeds(command: str) -> bool:
    return attempt(command).returncode == 0


def stop(process: "subprocess.Popen[bytes]") -> None:
    process.terminate()
    process.wait(60)


class Testbed:
    """A folder, the programs started in it and one node, without any hosts. tests/system/lab builds on it too."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.data = folder / "data"
        self.node: subprocess.Popen[bytes] | None = None
        run("ip link set lo up")

    def write(self, name: str, text: str) -> Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def start(self, command: str, ready: str, name: str = "") -> "subprocess.Popen[bytes]":
        log = self.folder / f"{name}{time.monotonic_ns()}.log"
        with log.open("w") as out:
            process = subprocess.Popen(shlex.split(command), stdout=out, stderr=out)
        wait_for(command, lambda: ready in log.read_text().lower() or process.poll() is not None)
        assert process.poll() is None, f"{command}: {log.read_text()}"
        return process

    def stop_node(self) -> None:
        if self.node:
            stop(self.node)

    def command(self, arguments: str, token: str = "admin-token") -> str:
        return f"{PROGRAM} {arguments} --server {SERVER} --token-file {self.data / token}"

    def ask(self, arguments: str) -> Any:
        return json.loads(run(self.command(f"{arguments} -o json")))

    def rows(self, path: str, **query: str | list[str]) -> list[Any]:
        """Reads every page of a list of the API, whose records have more members than the rows of `wardmesh list`."""
        headers = {"Authorization": f"Bearer {(self.data / 'admin-token').read_text().strip()}"}
        rows: list[Any] = []
        while True:
            url = f"{SERVER}/api/v1/{path}?limit=1000&{urllib.parse.urlencode(query, doseq=True)}".rstrip("&")
            with HTTP.open(urllib.request.Request(url, headers=headers), timeout=60) as response:
                page = json.load(response)
            rows += page["data"]
            if not (cursor := page["page"].get("next")):
                return rows
            query["cursor"] = cursor

    def approve(self, name: str) -> Any:
        result = self.ask(f"policies simulate {name}")
        self.ask(f"policies approve {name} --accept short-history,open-needs,no-second-approver")
        return result


class Lab(Testbed):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.is_partial = False
        for key in ("ipv4/ip_forward", "ipv6/conf/all/forwarding"):
            Path("/proc/sys/net", key).write_text("1")
        # Each is a command prefix that runs a program on that host.
        self.device = self.host("ward", 1, DEVICE)
        self.peer = self.host("campus", 2, PEER)
        self.stranger = self.host("office", 3, STRANGER)

    def host(self, link: str, subnet: int, addresses: list[str]) -> str:
        """Adds a host with its own mounts. It has an IPv4 address, and optionally then an IPv6 address."""
        holder = self.start("unshare --net --mount sh -c 'echo ready; exec sleep 3600'", "ready")
        inside = f"nsenter --net --mount --target {holder.pid}"
        mac = f"00:1b:21:00:{subnet:02}"
        run(f"ip link add {link} address {mac}:01 up type veth peer eth0 address {mac}:02 netns {holder.pid}")
        run(f"{inside} ip -batch -", "link set lo up\nlink set eth0 up\n")
        for own, router, length in zip(addresses, [f"10.{subnet}.0.1", f"fd{subnet:02}::1"], [24, 64], strict=False):
            run(f"ip address add {router}/{length} dev {link} nodad")
            run(f"{inside} ip address add {own}/{length} dev eth0 nodad")
            run(f"{inside} ip route add default via {router}")
        # Captured and queued packets need real checksums.
        run(f"{inside} ethtool -K eth0 tx off")
        if len(addresses) > 1:
            wait_for("IPv6", lambda: not run("ip address show tentative"))
        return inside

    def has(self, path: Path, subject: str) -> bool:
        """Whether third-party data is present. If not, the run is partial."""
        if not path.exists():
            print(f"!!! LEFT OUT: {subject}, since {path} is missing")
            self.is_partial = True
        return path.exists()

    def forget(self) -> None:
        """Makes the next node start without data."""
        self.stop_node()
        shutil.rmtree(self.data, ignore_errors=True)

    def ingest(self, capture: Path) -> None:
        """Restarts the node with a capture, and waits until its devices and flows stop changing."""
        self.stop_node()
        self.node = self.start(f"{PROGRAM} serve --data {self.data} --replay {capture}", "capture imported")

        def state() -> tuple[list[Any], str]:
            return self.rows("devices"), run(self.command("flows list --since -30d -o csv"))

        def is_steady() -> bool:
            before = state()
            time.sleep(1)
            return before == state()

        wait_for("the capture's flows", is_steady)

    @contextmanager
    def recording(self, link: str = "ward") -> Iterator[Path]:
        """Captures a link, then restarts the node with that capture."""
        capture = self.folder / f"{time.monotonic_ns()}.pcap"
        tcpdump = self.start(f"tcpdump -Z root -U -B 16384 -i {link} -w {capture}", "listening")
        yield capture
        time.sleep(2)
        stop(tcpdump)
        self.ingest(capture)

    def export(self, name: str, form: str, flags: str = "--enforce") -> str:
        return run(self.command(f"policies export {name} --site local --format {form} {flags}"))

    @contextmanager
    def nftables(self, name: str, flags: str = "--enforce") -> Iterator[None]:
        """Loads a policy twice, and ends with its own rollback line."""
        rules, before = self.export(name, "nftables", flags), run("nft list tables")
        run("conntrack -F")
        for _ in range(2):
            run("nft -f -", rules)
        yield
        run(re.findall(r"^# Rollback: (nft .*)", rules, re.MULTILINE)[0])
        assert run("nft list tables") == before

    @contextmanager
    def suricata(self, name: str, flags: str = "--enforce") -> Iterator[None]:
        with self.inline(self.write("inline.rules", self.export(name, "suricata", flags))):
            yield

    @contextmanager
    def inline(self, rules: Path) -> "Iterator[subprocess.Popen[bytes]]":
        """Runs Suricata inline. The queue stays afterwards, so later traffic proves that it fails open."""
        for tool in ("iptables", "ip6tables"):
            run(f"{tool} -F FORWARD")
            run(f"{tool} -I FORWARD -j NFQUEUE --queue-num 0 --queue-bypass")
        files = f"-c {self.write('suricata.yaml', SURICATA)} -S {rules} -l {self.folder}"
        engine = self.start(f"suricata -q 0 --runmode workers --init-errors-fatal {files}", "engine started", "suricata-")
        yield engine
        stop(engine)
