"""Receivers that hang or defer mail, and the heartbeats and exposures that are repeated each minute."""

import json
import re
import urllib.request
from datetime import datetime
from functools import partial
from itertools import pairwise
from pathlib import Path

from cases import LOGIN, Case, Ward, advance, await_ids, frozen
from product import ADVISORY, TIMEOUT, WARDMESH, Server, run, until
from receivers import ACCEPTED, HTTP, Alertmanager, Hooks, Mailpit, Receivers


def set_chaos(mailpit: Mailpit, triggers: dict[str, int]) -> None:
    """Make Mailpit answer each of these steps with an error code, and the others as usual."""
    body = json.dumps({step: {"ErrorCode": code, "Probability": 100} for step, code in triggers.items()}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{mailpit.api}/api/v1/chaos", body, method="PUT")
    HTTP.open(request, timeout=TIMEOUT).close()


def failing_sinks_metric(server: Server) -> float:
    """Return the value that the alert WardmeshDeliveryFails watches."""
    headers = {"authorization": f"Bearer {Path(server.name, 'admin-token').read_text().strip()}"}
    request = urllib.request.Request(f"http://127.0.0.1:{server.port}/metrics", headers=headers)
    with HTTP.open(request, timeout=TIMEOUT) as response:
        text = response.read().decode()
    return sum(map(float, re.findall(r'(?m)^wardmesh_findings_unacknowledged{.*rule="sink-failing".*} (.+)', text)))


def repeated_exposure(ward: Ward) -> Case:
    """Alertmanager's end of an exposure moves on each minute, as that of the heartbeat does, until a disposition."""
    pager = Alertmanager("pager")
    pager.start()
    ward.add("pager", f"alertmanager --url {pager.url} --topic exposures,heartbeat")

    def ends(rule: str) -> list[str]:
        return [alert["endsAt"] for alert in pager.alerts() if alert["labels"]["alertname"] == rule]

    def await_heartbeat(last: list[str]) -> list[str]:
        (end,) = until("a heartbeat", lambda: (now := ends("heartbeat")) != last and now)
        return [end]

    heartbeat = await_heartbeat([])
    ward.server(f"advisories import {ADVISORY}")
    (first,) = until("the exposure", partial(ends, "exposure"))
    yield
    heartbeat = await_heartbeat(heartbeat)
    (second,) = until("the repeated exposure", lambda: (now := ends("exposure")) != [first] and now)
    assert second > first
    (exposure,) = ward.server("list exposures --filter state:affected")
    device, advisory = exposure["id"].split("~")
    ward.server(f"exposures set {device} {advisory} --state mitigated --reason isolated")
    yield
    await_heartbeat(heartbeat)
    assert ends("exposure") == [second]


def heartbeats(ward: Ward) -> Case:
    """A heartbeat comes each minute, but only to a sink that asks for it and has no backlog."""

    def times(name: str) -> list[float]:
        beats = [message for message in ward.hooks.messages(f"/{name}") if message["type"] == "heartbeat"]
        return [datetime.fromisoformat(beat["timestamp"]).timestamp() for beat in beats]

    topics = "--topic findings,heartbeat"
    ward.add_hook("beating", flags=topics)
    ward.add_hook("stuck", lambda body: (503, {}, "") if ward.ids[0] in body else ACCEPTED, topics)
    ward.add_hook("unasked")
    until("the first heartbeats", lambda: times("beating") and times("stuck"))
    yield
    yield
    until("three heartbeats", lambda: len(times("beating")) >= 3)
    assert all(60 <= later - earlier < 75 for earlier, later in pairwise(times("beating"))), times("beating")
    assert len(times("stuck")) == 1 and not times("unasked")
    ward.hooks.answers.pop("/stuck")
    until("a heartbeat after the backlog", lambda: len(times("stuck")) > 1)


def hanging_receivers(ward: Ward) -> Case:
    """Mailpit and Alertmanager hang for longer than a sink waits, and another Mailpit defers every recipient."""
    real, busy = ward.real, Mailpit("busy", "--enable-chaos")
    busy.start()
    set_chaos(busy, {"Recipient": 451})
    mail = "--to soc@example.org --topic findings"
    errors = {"deferred": "soc@example.org (code 451", "alerts": "time", "mail": "time"}
    with frozen(real):
        ward.add("mail", f"email --url {real.mailpit.url} {mail} {LOGIN} --receiver-ca ca.pem")
        ward.add("alerts", f"alertmanager --url {real.alertmanager.url} --topic findings")
        ward.add("deferred", f"email --url {busy.url} {mail}")
        ward.add_hook("beside")
        ward.set(ward.ids, "open")
        await_ids("a sink beside the hanging ones", partial(ward.offered, "beside"), ward.ids)
        assert not any(ward.sink(name)["error"] for name in ("mail", "alerts")), "that sink waited for a timeout"
        yield
        yield
        for name, error in errors.items():
            assert ward.expect(name, error, status="failing", delivered=0, missed=0)["backlog"] >= 3
            ward.expect_finding(name, error)
        until("the metric", lambda: failing_sinks_metric(ward.server) >= len(errors))
    set_chaos(busy, {})
    for name, received in zip(errors, (busy.mails, real.alertmanager.alerts, real.mailpit.mails), strict=True):
        await_ids(f"sink {name}", received, ward.ids)
        ward.expect(name, status="ok", missed=0)


def stalls(server: Server, hooks: Hooks, real: Receivers) -> None:
    """What takes minutes to show: timeouts, and the messages that are repeated meanwhile."""
    ward = Ward(server, hooks, real)
    run(f"{WARDMESH} simulate -o ward.pcap --minutes 2")
    server.replay("ward.pcap")
    cases = [repeated_exposure(ward), heartbeats(ward), hanging_receivers(ward)]
    for _ in ("at once", "after a minute", "after two minutes"):
        advance(cases)
    until("the findings about sinks to be resolved", lambda: not ward.complaints())
    until("the metric to fall", lambda: failing_sinks_metric(server) == 0)
