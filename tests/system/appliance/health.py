"""The promises: `doctor` names an accident while it lasts, and when it succeeds, an attack's mail arrives."""

import re
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime

from harness.process import CommandError, Waiter

from appliance.clinic import Clinic
from appliance.mail import Mailbox
from appliance.network import Device
from appliance.webhook import Receiver

NOTICE_SECONDS = 60
RECOVERY_SECONDS = 120
# Far below the smallest clock step.
DATE_TOLERANCE_SECONDS = 15

poll = Waiter(RECOVERY_SECONDS, pause=2, tolerated=(AssertionError, CommandError, OSError))


def eventually(what: str, check: Callable[[], None], seconds: int = RECOVERY_SECONDS) -> None:
    """Repeat a check until it raises nothing."""

    def passes() -> bool:
        check()
        return True

    poll(what, passes, seconds)


def check_noticed(clinic: Clinic, cause: str) -> None:
    poll(f"doctor to fail and name '{cause}'", lambda: clinic.server.doctor().blames(cause), NOTICE_SECONDS)


def work_on(clinic: Clinic) -> None:
    """Use the server during an accident. It may refuse the write, but the remote sensor must spool the device."""
    with suppress(CommandError):
        clinic.write()
    device = Device(clinic.remote_mirror)
    device.speak()
    clinic.ledger[device.mac] = None


def check_capture(clinic: Clinic, port: str, sensor: str) -> None:
    device = Device(port)
    plugged_in = clinic.true_clock.now()

    def listed() -> object:
        device.speak()
        return clinic.server.devices().get(device.mac)

    first_seen = poll(f"a new device from the {sensor} sensor", listed)["first_seen"]
    clinic.ledger[device.mac] = None
    dated = datetime.fromisoformat(first_seen).timestamp()
    is_right = plugged_in - DATE_TOLERANCE_SECONDS <= dated <= clinic.true_clock.now() + DATE_TOLERANCE_SECONDS
    assert is_right, f"the {sensor} sensor's new device is dated {first_seen}, off by {dated - plugged_in:+.0f} s"


def check_ledger(clinic: Clinic) -> None:
    ledger = clinic.ledger.copy()
    devices = clinic.server.devices()
    assert ledger.keys() <= devices.keys(), f"devices are lost: {sorted(ledger.keys() - devices.keys())}"
    lost = [label for mac, label in ledger.items() if label and devices[mac]["name"] != label]
    assert not lost, f"labels are lost: {lost}"


def check_doctor(clinic: Clinic) -> None:
    diagnosis = clinic.server.doctor()
    assert diagnosis.status == 0, diagnosis.failures()
    assert "set http.idle_timeout" not in diagnosis.checks, "the variable WARDMESH__HTTP__IDLE_TIMEOUT is lost"


def check_sink(clinic: Clinic) -> None:
    earlier = Receiver.accepted
    clinic.server.ask("sinks test desk")
    assert Receiver.accepted > earlier, "no signed message arrived"


def await_mail(attacker: Device) -> None:
    named = re.compile(rf"{re.escape(attacker.ip)}\b")
    poll(f"the mail about the scan from {attacker.ip}", lambda: any(map(named.search, Mailbox.texts)))


def check_attack(clinic: Clinic) -> None:
    attacker = Device(clinic.mirror)
    attacker.scan()
    await_mail(attacker)


def check_recovered(clinic: Clinic) -> None:
    """Check all promises within the same two minutes, and report every broken one."""
    deadline = time.monotonic() + RECOVERY_SECONDS
    backups = clinic.server.backups()
    person = clinic.people.pop(0)
    clinic.people.append(person)
    with ThreadPoolExecutor(5) as pool:
        checks = [
            pool.submit(check_capture, clinic, clinic.mirror, "built-in"),
            pool.submit(check_capture, clinic, clinic.remote_mirror, "remote"),
            pool.submit(eventually, "a sign-in", person.sign_in),
            pool.submit(eventually, "the sink", lambda: check_sink(clinic)),
            pool.submit(poll, "a scheduled backup", lambda: clinic.server.backups() - backups),
        ]
    # These come last: they could pass before the server has reacted to the accident.
    remaining = int(deadline - time.monotonic())
    with ThreadPoolExecutor(2) as pool:
        checks.append(pool.submit(eventually, "the acknowledged data", lambda: check_ledger(clinic), remaining))
        checks.append(pool.submit(eventually, "doctor to succeed", lambda: check_doctor(clinic), remaining))
    broken = [str(error).strip() for check in checks if (error := check.exception())]
    assert not broken, "\n".join(broken)
    check_attack(clinic)
