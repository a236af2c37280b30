"""What the checks of troublesome receivers share. The guarantees are those of docs/administer/notifications.md.

Each case is a generator with sinks of its own, so that the cases share the product's waits.
"""

import signal
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness.process import CommandError
from product import RULE, TIMEOUT, Server, scans, until
from receivers import ACCEPTED, Answer, Hooks, Receivers

LOGIN = "--username wardmesh --secret-file key"

Case = Iterator[None]


class Ward:
    """A node with three resolved findings. Reopening one sends a message without a restart of the node."""

    def __init__(self, server: Server, hooks: Hooks, real: Receivers) -> None:
        self.server, self.hooks, self.real = server, hooks, real
        server.replay(scans(1, 3))
        line = f"list findings --filter rule:{RULE}"
        found = until("the findings", lambda: len(found := server(line)) == 3 and found)
        self.ids: list[str] = [finding["id"] for finding in found]
        self.set(self.ids, "resolved")

    def set(self, ids: list[str], status: str) -> None:
        for one in ids:
            self.server(f"findings set {one} --status {status}")

    def add(self, name: str, flags: str) -> None:
        """Add a sink for the site alone, which therefore gets no finding about another sink."""
        self.server(f"sinks add {name} --site {self.server.name} --type {flags}")

    def add_hook(self, name: str, answer: Callable[[str], Answer] = lambda _: ACCEPTED, flags: str = "") -> None:
        self.hooks.answers[f"/{name}"] = answer
        self.add(name, f"webhook --url {self.hooks.url}/{name} --receiver-ca ca.pem {flags}")

    def offered(self, name: str) -> list[str]:
        """Return the ID in each request to a webhook, whatever the answer was."""
        return [message["id"] for message in self.hooks.messages(f"/{name}")]

    def secret(self, name: str, text: str) -> None:
        Path(f"{self.server.name}/sink-secrets/{name}").write_text(f"{text}\n")

    def sink(self, name: str) -> Any:
        return next(sink for sink in self.server("sinks list") if sink["name"] == name)

    def expect(self, name: str, error: str = "", **members: object) -> Any:
        """Wait until `sinks list` shows these members, and an error that has this text."""
        deadline = time.monotonic() + TIMEOUT
        while not (members.items() <= (sink := self.sink(name)).items() and error in (sink["error"] or "")):
            assert time.monotonic() < deadline, f"expected {members} and '{error}' in {sink}"
            time.sleep(0.5)
        return sink

    def complaints(self) -> list[str]:
        rows = self.server("list findings --filter 'rule:sink-failing status:open'")
        return [self.server(f"findings get {row['id']}")["title"] for row in rows]

    def expect_finding(self, name: str, text: str) -> None:
        def is_raised() -> bool:
            return any(f"sink {name} " in title and text in title for title in self.complaints())

        until(f"a finding about sink {name} with '{text}'", is_raised)

    def refused_test(self, name: str) -> str:
        """Return the error of a `sinks test` that must fail."""
        return self.failure_of(f"sinks test {name}")

    def failure_of(self, command: str) -> str:
        try:
            answer = self.server(command)
        except CommandError as error:
            return str(error)
        raise AssertionError(f"'{command}' passed: {answer}")


def await_ids(what: str, received: Callable[[], object], ids: list[str]) -> None:
    until(f"{ids} in {what}", lambda: all(one in str(received()) for one in ids))


@contextmanager
def frozen(real: Receivers) -> Iterator[None]:
    """Stop Mailpit and Alertmanager. The kernel still accepts their connections."""
    processes = (real.mailpit.process, real.alertmanager.process)
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for process in processes:
            process.send_signal(signal.SIGCONT)


def advance(cases: list[Case]) -> None:
    """Run each case up to its next `yield`, or to its end."""
    for case in cases:
        next(case, None)
