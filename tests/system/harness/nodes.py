"""Aggregator processes on loopback, each of which can be restarted on another build."""

import functools
import json
import mmap
import re
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from harness.process import ENVIRONMENT, CommandError, Runner, Waiter, free_ports

TIMEOUT = 120
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
ADDRESSES = (f"127.0.0.1:{port}" for port in free_ports())
# A failed request counts as not yet.
until = Waiter(TIMEOUT, pause=0.2, tolerated=(OSError,))


def run(*command: str | Path) -> str:
    """Return a program's standard output."""
    return Runner(3 * TIMEOUT, ENVIRONMENT)(command)


@functools.cache
def knows_loopback_key(program: Path) -> bool:
    with program.open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
        return content.find(b"trust_loopback") >= 0


class Node:
    """One aggregator, with the certificate authorities in `folder/ca`."""

    def __init__(self, folder: Path, number: int) -> None:
        self.name = f"n{number}"
        self.ingest, self.raft, self.http, self.metrics = (next(ADDRESSES) for _ in range(4))
        self.config, self.log = folder / f"{self.name}.toml", folder / f"{self.name}.log"
        self.process: subprocess.Popen[bytes] | None = None
        self.environment = ENVIRONMENT
        endpoints = "".join(
            f'[{name}]\nlisten="{address}"\nadvertise="{address}"\n'
            f'authority.certificate="{folder}/ca/{name}-ca.pem"\nauthority.key="{folder}/ca/{name}-ca.key"\n'
            for name, address in (("ingest", self.ingest), ("raft", self.raft))
        )
        self.config.write_text(
            f'[node]\nid={number}\nname="{self.name}"\ncluster="upgrade"\ndata="{folder / self.name}"\n'
            f'{endpoints}election_timeout_ms=2000\n[http]\nlisten="{self.http}"\n[metrics]\nlisten="{self.metrics}"\n'
        )

    def set_clock(self, time: datetime) -> None:
        """Let the next processes see `time` as now, and go on from there. Needs libfaketime."""
        self.environment = ENVIRONMENT | {
            "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
            "FAKETIME": f"{int((time - datetime.now(UTC)).total_seconds()):+}",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_DISABLE_SHM": "1",
        }

    def loopback_trust(self, program: Path) -> dict[str, str]:
        """Lets callers do without a token, unless sign-in is set up. Early releases refuse the key, and need none."""
        has_sign_in = re.search("trust_loopback|admin_token|client_id|require_mfa", self.config.read_text())
        return {"WARDMESH__HTTP__TRUST_LOOPBACK": "true"} if knows_loopback_key(program) and not has_sign_in else {}

    def spawn(self, build: Path) -> subprocess.Popen[bytes]:
        """Replace the running process, if any, with one of `build`."""
        if self.process and self.process.returncode is None:
            self.stop()
        with self.log.open("a") as log:
            command = (build / "wardmesh-aggregator", "run", "--config", self.config)
            self.process = subprocess.Popen(command, env=self.environment | self.loopback_trust(command[0]), stdout=log, stderr=log)
        return self.process

    def start(self, build: Path, probe: str = "readyz") -> None:
        self.spawn(build)
        until(f"{probe} of {self.name}", lambda: self.probe(probe))

    def stop(self) -> None:
        assert self.process and self.process.poll() is None, f"{self.name} exited by itself"
        self.process.terminate()
        assert self.process.wait(TIMEOUT) == 0, f"{self.name} did not stop cleanly"

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def probe(self, path: str) -> str:
        with HTTP.open(f"http://{self.metrics}/{path}", timeout=TIMEOUT) as response:
            return str(response.read(), "utf-8")

    def newest_apply_version(self) -> int:
        with HTTP.open(f"http://{self.http}/version", timeout=TIMEOUT) as response:
            return int(json.load(response)["apply_version"])

    def get(self, path: str, **query: object) -> Any:
        url = f"http://{self.http}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        with HTTP.open(url, timeout=TIMEOUT) as response:
            return json.load(response)

    def rows(self, path: str, **query: object) -> list[Any]:
        """Return all pages of a list, with everything committed so far."""
        return list(self.each(path, **query))

    def each(self, path: str, **query: object) -> Iterator[Any]:
        while True:
            page = self.get(path, limit=1000, consistency="linearizable", **query)
            yield from page["data"]
            query["cursor"] = page["page"].get("next")
            if not query["cursor"]:
                return


def check_digests(nodes: list[Node]) -> None:
    """Compare all nodes at an index that covers every write so far."""
    first = nodes[0]
    applied = first.get("cluster", consistency="linearizable")["applied"]
    until("a digest", lambda: first.get("cluster")["digest"]["index"] >= applied)
    index = first.get("cluster")["digest"]["index"]
    digests = [node.get("cluster", digest_at=index, min_index=index, wait="25s")["digest"] for node in nodes]
    assert digests == [digests[0]] * 3, digests


class Client:
    """One build's CLI with an API token. Without a token, it is the node's own host."""

    def __init__(self, build: Path, token: str = "") -> None:
        self.program = build / "wardmesh"
        self.credentials = ["--token", token] if token else []

    def __call__(self, node: Node, words: str, *more: str | Path) -> Any:
        options = ["-o", "json", "--server", f"http://{node.http}", *self.credentials]
        return json.loads(run(self.program, *words.split(), *more, *options) or "null")

    def refused(self, node: Node, words: str, *reasons: str) -> None:
        """Check that a command fails and that its message has all of `reasons`."""
        try:
            self(node, words)
        except CommandError as error:
            assert all(reason in str(error) for reason in reasons), error
        else:
            raise AssertionError(f"'{words}' was not refused")


def start_with_secrets(build: Path, folder: Path, secrets: dict[str, str]) -> tuple[list[Node], Client]:
    """Start a cluster of three nodes with the site `a`, and with secret files in `folder/secrets`."""
    nodes = [Node(folder, number) for number in (1, 2, 3)]
    run(build / "wardmesh", "certs", "create", folder / "ca")
    (folder / "secrets").mkdir()
    for name, secret in secrets.items():
        (folder / "secrets" / name).write_text(secret)
    for node in nodes:
        node.config.write_text(f'{node.config.read_text()}[delivery]\nsecrets="{folder}/secrets"\n')
        node.start(build, "livez")
    seeds = ",".join(node.raft for node in nodes)
    cli = Client(build, Client(build)(nodes[0], f"cluster init --expect 3 --seeds {seeds}")["admin_token"])
    cli(nodes[0], "sites add a --title A")
    return nodes, cli
