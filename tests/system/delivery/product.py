"""Processes on loopback, `wardmesh serve`, and captures that raise a known number of findings."""

import json
import os
import random
import shlex
import socket
import struct
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

WARDMESH = Path(os.environ["WARDMESH_BIN"]).resolve() / "wardmesh"
ADVISORY = Path(__file__).resolve().parents[3] / "cli/demo/advisory.json"
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("WARDMESH_")}
TIMEOUT = 240
CLEANUP = ExitStack()
# Appears only inside captures.
LEAK_ADDRESS = "93.184.216.34"
# The rule of the findings that `leaks` raises.
RULE = "clinical-data-in-clear"


def free_ports() -> Iterator[int]:
    """Yield ports below the ephemeral range, which no client takes while a server restarts."""
    for port in random.sample(range(10_000, 32_000), 1_000):
        with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            try:
                tcp.bind(("127.0.0.1", port))
                udp.bind(("127.0.0.1", port))
            except OSError:
                continue
        yield port


PORTS = free_ports()


def run(line: str, stdin: str = "") -> str:
    done = subprocess.run(
        shlex.split(line), input=stdin, env=ENVIRONMENT, capture_output=True, text=True, timeout=TIMEOUT, check=False
    )
    if done.returncode:
        raise ChildProcessError(f"{line}: {done.stdout}{done.stderr}")
    return done.stdout


def spawn(name: str, line: str) -> subprocess.Popen[bytes]:
    """Start a process that writes to NAME.out and NAME.log, and ends with the check."""
    with Path(f"{name}.out").open("w") as out, Path(f"{name}.log").open("a") as log:
        process = subprocess.Popen(shlex.split(line), env=ENVIRONMENT, stdout=out, stderr=log)
    CLEANUP.callback(process.wait)
    CLEANUP.callback(process.kill)
    return process


def until(what: str, condition: Callable[[], Any]) -> Any:
    """Return a condition's first true value. A failed request counts as false."""
    deadline = time.monotonic() + TIMEOUT
    while time.monotonic() < deadline:
        with suppress(OSError):
            if value := condition():
                return value
        time.sleep(0.5)
    raise AssertionError(f"timed out waiting for {what}: {condition()}")


def json_lines(name: str) -> list[Any]:
    """Read the complete lines of a growing file."""
    return [json.loads(line) for line in Path(name).read_bytes().split(b"\n")[:-1]]


class Server:
    """One `wardmesh serve`, whose data directory and site have its name."""

    def __init__(self, name: str) -> None:
        self.name, self.port, self.raft = name, next(PORTS), next(PORTS)
        self.access = f"--server http://127.0.0.1:{self.port} --token-file {name}/admin-token"

    def start(self, flags: str = "") -> None:
        line = f"serve --data {self.name} --site {self.name} --listen 127.0.0.1:{self.port} --raft-port {self.raft}"
        self.process = spawn(self.name, f"{WARDMESH} {line} {flags}")
        until(f"the banner of {self.name}", Path(f"{self.name}.out").read_text)

    def replay(self, capture: str) -> None:
        self.process.terminate()
        assert self.process.wait(TIMEOUT) == 0
        self.start(f"--replay {capture}")

    def __call__(self, line: str) -> Any:
        return json.loads(run(f"{WARDMESH} {line} -o json {self.access}") or "null")


def leaks(site: int, devices: int) -> str:
    """Write a capture in which each device sends HL7 to the internet. Return its name."""
    message = b"\x0bMSH|^~\\&|MONITOR|ICU|EMR|CLOUD|20260105080000||ORU^R01|1|P|2.6\r\x1c\r"
    reply = b"\x0bMSH|^~\\&|EMR|CLOUD|MONITOR|ICU|20260105080000||ACK|1|P|2.6\rMSA|AA|1\r\x1c\r"
    server = (bytes([0, 0, 12, site, 0, 1]), socket.inet_aton(LEAK_ADDRESS), 2575)
    capture, now = bytearray(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)), int(time.time())
    for number in range(devices):
        host = [site, number // 200, number % 200 + 10]
        client = (bytes([0, 9, 251, *host]), bytes([10, *host]), 40_000)
        exchange = [
            (client, server, 0, 0, 0x02, b""),
            (server, client, 0, 1, 0x12, b""),
            (client, server, 1, 1, 0x18, message),
            (server, client, 1, 1 + len(message), 0x18, reply),
        ]
        for step, (source, target, sequence, ack, flags, data) in enumerate(exchange):
            ttl = 64 if source is client else 50
            frame = target[0] + source[0] + struct.pack("!HBBHIBBH", 0x800, 0x45, 0, 40 + len(data), 0, ttl, 6, 0)
            frame += source[1] + target[1]
            frame += struct.pack("!HHIIBBHI", source[2], target[2], sequence, ack, 0x50, flags, 65535, 0) + data
            capture += struct.pack("<4I", now - devices + number, step, len(frame), len(frame)) + frame
    Path(f"leaks-{site}.pcap").write_bytes(capture)
    return f"leaks-{site}.pcap"
