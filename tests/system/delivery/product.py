"""Processes on loopback, `wardmesh serve`, and captures that raise a known number of findings."""

import json
import os
import shlex
import socket
import struct
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from harness.process import ENVIRONMENT, CommandError, Runner, Waiter, free_ports

WARDMESH = Path(os.environ["WARDMESH_BIN"]).resolve() / "wardmesh"
ADVISORY = Path(__file__).resolve().parents[3] / "cli/demo/advisory.json"
TIMEOUT = 240
CLEANUP = ExitStack()
# Appears only inside captures.
LEAK_ADDRESS = "93.184.216.34"
# The rule of the findings that `leaks` raises.
RULE = "clinical-data-in-clear"
PORTS = free_ports()
run = Runner(TIMEOUT, ENVIRONMENT)
# A failed request counts as false.
until = Waiter(TIMEOUT, pause=0.5, tolerated=(OSError, CommandError))


def spawn(name: str, line: str) -> subprocess.Popen[bytes]:
    """Start a process that writes to NAME.out and NAME.log, and ends with the check."""
    with Path(f"{name}.out").open("w") as out, Path(f"{name}.log").open("a") as log:
        process = subprocess.Popen(shlex.split(line), env=ENVIRONMENT, stdout=out, stderr=log)
    CLEANUP.callback(process.wait)
    CLEANUP.callback(process.kill)
    return process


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


def leaks(site: int, devices: int, first_receiver: str = LEAK_ADDRESS) -> str:
    """Write a capture in which each device sends HL7 to the internet. Return its name."""
    message = b"\x0bMSH|^~\\&|MONITOR|ICU|EMR|CLOUD|20260105080000||ORU^R01|1|P|2.6\r\x1c\r"
    reply = b"\x0bMSH|^~\\&|EMR|CLOUD|MONITOR|ICU|20260105080000||ACK|1|P|2.6\rMSA|AA|1\r\x1c\r"
    capture, now = bytearray(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)), int(time.time())
    for number in range(devices):
        host = [site, number // 200, number % 200 + 10]
        server = (bytes([0, 0, 12, site, 0, 1]), socket.inet_aton(LEAK_ADDRESS if number else first_receiver), 2575)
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
