"""Running programs, waiting for conditions and choosing ports. Each test sets its own time limits."""

import os
import random
import shlex
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("WARDMESH_")}

# A line that is split as a shell would split it, or its words.
Command = str | tuple[str | Path, ...]


class CommandError(RuntimeError):
    """A program exited with an error."""


@dataclass(frozen=True)
class Runner:
    """Runs programs to their end, each within `timeout` seconds. Without an environment, they inherit this one."""

    timeout: int
    environment: Mapping[str, str] | None = None

    def attempt(self, command: Command, stdin: str = "") -> subprocess.CompletedProcess[str]:
        words = shlex.split(command) if isinstance(command, str) else command
        return subprocess.run(
            words, input=stdin, env=self.environment, capture_output=True, text=True, timeout=self.timeout, check=False
        )

    def __call__(self, command: Command, stdin: str = "", status: int = 0) -> str:
        """Return a program's standard output. It must exit with `status`."""
        done = self.attempt(command, stdin)
        if done.returncode != status:
            # Later words hold tokens, and could match a text that a test expects in the program's message.
            name = command if isinstance(command, str) else command[:3]
            raise CommandError(f"{name} exited with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout


@dataclass(frozen=True)
class Waiter:
    """Polls a condition every `pause` seconds, for `timeout` seconds. A `tolerated` error counts as not yet."""

    timeout: int
    pause: float
    tolerated: tuple[type[Exception], ...] = ()

    def __call__(self, what: str, condition: Callable[[], object], seconds: int | None = None) -> Any:
        """Return a condition's first true value. `seconds` replaces the timeout."""
        deadline = time.monotonic() + (self.timeout if seconds is None else seconds)
        while True:
            value, cause = None, None
            try:
                if value := condition():
                    return value
            except self.tolerated as error:
                cause = error
            if time.monotonic() >= deadline:
                raise AssertionError(f"timed out waiting for {what}: {cause or value}") from cause
            time.sleep(self.pause)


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
