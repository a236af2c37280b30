"""A pair of interfaces in a new network namespace, and the programs that listen on one of them."""

import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from bulk import add_transfers

TAP, WIRE = "tap0", "wire0"
RING_BYTES = 256 << 20
SERVER = "127.0.0.1:8443"


@dataclass
class Listener:
    """`packets` is known when it has stopped. `others` are processes whose work is not the listener's."""

    pids: list[int] = field(default_factory=list)
    others: list[int] = field(default_factory=list)
    packets: int = 0
    events: int = 0


def enter_namespace() -> None:
    """Runs this program again in new network and PID namespaces, which end its processes with it."""
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", sys.executable, *sys.argv])
    script = f"""ip link set lo up; ip link add {TAP} type veth peer name {WIRE}
        for end in {TAP} {WIRE}; do sysctl -qw net.ipv6.conf.$end.disable_ipv6=1; ip link set $end mtu 1600 up; done"""
    subprocess.run(["sh", "-ec", script], check=True)


def make_capture(wardmesh: Path, devices: int, transfers: int, capture: Path) -> int:
    """Writes a minute of a routed site with some transfers at a time, and returns its packets."""
    site = capture.with_suffix(".site")
    simulate = ["simulate", "--view", "routed", "--devices", str(devices), "--minutes", "1", "-o"]
    subprocess.run([wardmesh, *simulate, site], check=True, capture_output=True)
    return add_transfers(site, capture, transfers)


@contextmanager
def running(log: Path, *command: str | Path) -> Iterator[int]:
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            yield process.pid
        finally:
            process.terminate()


def wait_for(log: Path, is_ready: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not is_ready():
        if time.monotonic() > deadline:
            raise SystemExit(f"not ready after a minute:\n{log.read_text()}")
        time.sleep(0.2)


def wait_for_capture(log: Path) -> None:
    wait_for(log, lambda: TAP in subprocess.check_output(["ss", "--packet"], text=True))
    time.sleep(1)


def threads(pid: int) -> list[Path]:
    return list(Path(f"/proc/{pid}/task").iterdir())


def family(pid: int) -> list[int]:
    children = [int(child) for thread in threads(pid) for child in (thread / "children").read_text().split()]
    return [pid, *(one for child in children for one in family(child))]


def cpu_seconds(pids: list[int]) -> float:
    """By the processes' CPU clocks (clock_getcpuclockid), which include the threads that have ended."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


@contextmanager
def sensor(wardmesh: Path, program: Path, folder: Path, settings: str = "") -> Iterator[Listener]:
    """A sensor with its default settings, and a node that acknowledges its events."""
    log, node_log, data, config = folder / "log", folder / "node.log", folder / "data", folder / "sensor.toml"

    def ask(*words: str) -> bytes:
        access = ["-o", "json", "--server", f"http://{SERVER}", "--token-file", str(data / "admin-token")]
        return subprocess.run([wardmesh, *words, *access], check=False, capture_output=True).stdout

    def count() -> int:
        events = json.loads(ask("events", "list", "--all") or "[]")
        listener.events = len(events)
        # Each VLAN's frames are reported again.
        totals = (event for event in events if event["kind"] == "health" and event["device"]["vlan"] is None)
        listener.packets = sum(event["counters"].get("frames", 0) for event in totals)
        return listener.packets

    config.write_text(
        f'[identity]\ncertificate="{folder}/id/identity.pem"\nkey="{folder}/id/identity.pem"\n'
        f'authority="{folder}/id/authority.pem"\n[spool]\nfolder="{folder}/spool"\n'
        f'[capture]\ninterfaces=["{TAP}"]\n{settings}'
    )
    with running(node_log, wardmesh, "serve", "--data", data, "--listen", SERVER) as node:
        wait_for(node_log, lambda: b'"local"' in ask("sites", "list"))
        token = json.loads(ask("token", "create", "--site", "local", "--name", "mirror"))["token"]
        enrol = ["enroll", "--server", "127.0.0.1:4433", "--token", token, "--config", str(config)]
        subprocess.run([program, *enrol], check=True, capture_output=True)
        with running(log, program, "run", "--config", config) as pid:
            wait_for_capture(log)
            listener = Listener(family(pid), family(node))
            yield listener
        # The sensor reports its counters as it stops, and delivers them after the next start.
        with running(log, program, "run", "--config", config):
            wait_for_capture(log)
            wait_for(log, count)


@contextmanager
def suricata(folder: Path) -> Iterator[Listener]:
    """With its packaged configuration, one worker, no rules and no checksum validation."""
    log = folder / "log"
    own = {"interface": TAP, "threads": 1, "use-mmap": "yes", "tpacket-v3": "yes", "ring-size": RING_BYTES // 2048}
    settings = [part for name, value in own.items() for part in ("--set", f"af-packet.0.{name}={value}")]
    command = ["suricata", f"--af-packet={TAP}", "--runmode=workers", "-S", "/dev/null", "-k", "none", *settings]
    with running(log, *command, "-l", folder, "--set", "unix-command.enabled=no") as pid:
        wait_for(log, lambda: "Engine started" in log.read_text())
        wait_for_capture(log)
        listener = Listener([pid])
        yield listener
    counts = re.search(r"packets: (\d+), drops: (\d+)", log.read_text())
    listener.packets = int(counts[1]) - int(counts[2]) if counts else 0


@contextmanager
def bare_reader(folder: Path) -> Iterator[Listener]:
    log = folder / "log"
    with running(log, sys.executable, Path(__file__).with_name("ring.py"), TAP, str(RING_BYTES)) as pid:
        wait_for_capture(log)
        listener = Listener([pid])
        yield listener
    listener.packets = int(log.read_text())
