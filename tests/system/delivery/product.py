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
TARGET_ADDRESS = "93.184.216.34"
# The rule of the findings that `scans` raises.
RULE = "port-scan"
# SSH among them makes the finding high, so that mail and chat send it at once.
SCANNED_PORTS = range(1, 102)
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


def scans(site: int, devices: int, first_target: str = TARGET_ADDRESS) -> str:
    """Write a capture in which each device scans the ports of one address. Return its name."""
    capture, now = bytearray(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)), int(time.time())
    for number in range(devices):
        host = [site, number // 200, number % 200 + 10]
        header = bytes([0, 0, 12, site, 0, 1, 0, 9, 251, *host])
        header += struct.pack("!HBBHIBBH", 0x800, 0x45, 0, 40, 0, 64, 6, 0)
        header += bytes([10, *host]) + socket.inet_aton(TARGET_ADDRESS if number else first_target)
        for port in SCANNED_PORTS:
            frame = header + struct.pack("!HHIIBBHI", 40_000, port, 0, 0, 0x50, 0x02, 65535, 0)
            capture += struct.pack("<4I", now - devices + number, port, len(frame), len(frame)) + frame
    Path(f"scans-{site}.pcap").write_bytes(capture)
    return f"scans-{site}.pcap"
