"""The accidents. Each function causes one, yields the cause that `doctor` must name, if any, and undoes it."""

import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from appliance import network
from appliance.clinic import REMOTE_SITE, Clinic
from appliance.clock import DAY
from appliance.machine import until
from appliance.network import LAN, MIRROR
from appliance.server import DATA

# Regular expressions for a failed line of `doctor`.
Causes = Iterator[str]
NO_CONNECTION = "cannot connect|Connection refused"
NO_SPACE = "disk|space"
# More than systemd's default limit of five starts in ten seconds.
QUICK_STARTS = 7
# A sensor's certificate lasts 30 days, and can be renewed for 90 more (docs/administer/certificates.md).
RENEWABLE = 120 * DAY
# A wrong clock or a full disk lasts for at least one scheduled backup.
HOLD_SECONDS = 12


@dataclass(frozen=True)
class Variant:
    # The size of a clock step or an outage.
    seconds: int = 0
    # Whether the accident happens while the service is stopped.
    restart: bool = False


@contextmanager
def striking(clinic: Clinic, variant: Variant) -> Iterator[None]:
    """Surround a change with a stop and a start, if the variant has a restart."""
    if variant.restart:
        clinic.server.stop()
    yield
    if variant.restart:
        clinic.server.start()
        # A server that does not start fails the check that follows.
        with suppress(AssertionError):
            until("the start", lambda: clinic.server.unit("ActiveState") in ("active", "failed"), 15)


def signal_serve(clinic: Clinic, signal: str, seconds: int = 30) -> None:
    """Signal `serve`, and wait until systemd has replaced it."""
    pid = clinic.server.main_pid()
    clinic.server.shell(f"kill -{signal} {pid}")
    until(f"a restart after SIG{signal}", lambda: int(clinic.server.unit("MainPID")) not in (0, pid), seconds)


def kill_serve(clinic: Clinic, _: Variant) -> Causes:
    """The second kill hits the start that follows the first."""
    signal_serve(clinic, "KILL")
    signal_serve(clinic, "KILL")
    yield from ()


def kill_sensor(clinic: Clinic, _: Variant) -> Causes:
    sensor = int(clinic.server.shell(f"pgrep --parent {clinic.server.main_pid()} --full 'sensor run'"))
    clinic.server.shell(f"kill -KILL {sensor}")
    yield from ()


def hang(clinic: Clinic, _: Variant) -> Causes:
    """The unit's watchdog ends a silent service after 60 seconds."""
    signal_serve(clinic, "STOP", 90)
    yield from ()


def stop(clinic: Clinic, _: Variant) -> Causes:
    """Neither a stray SIGTERM nor many interrupted starts make systemd give up."""
    signal_serve(clinic, "TERM")
    clinic.server.stop()
    yield NO_CONNECTION
    for _start in range(QUICK_STARTS):
        clinic.server.start()
        clinic.server.shell(f"kill -KILL {clinic.server.main_pid()}")
        clinic.server.stop()
    clinic.server.start()


def step_clock(clinic: Clinic, variant: Variant) -> Causes:
    with striking(clinic, variant):
        clinic.server_clock.step(variant.seconds)
    ends = time.monotonic() + HOLD_SECONDS
    # Until another clock disagrees, a start with the clock ahead looks like an outage, and one with the clock
    # behind like a shorter one, if there was an outage within a day of running time.
    needs_witness = variant.restart and (variant.seconds > 0 or clinic.had_outage)
    if needs_witness:
        clinic.people[0].try_sign_in()
    yield "clock"
    if not needs_witness:
        clinic.people[0].try_sign_in()
    time.sleep(max(0, ends - time.monotonic()))
    clinic.server_clock.step(-variant.seconds)


def outage(clinic: Clinic, variant: Variant) -> Causes:
    (sensor,) = (
        row for row in clinic.server.ask("sensors list") if row["site"] == REMOTE_SITE and not row["revoked_at"]
    )
    clinic.server.stop()
    clinic.remote.shell("systemctl stop wardmesh-sensor")
    clinic.server_clock.step(variant.seconds)
    clinic.true_clock.step(variant.seconds)
    clinic.had_outage = True
    clinic.server.start()
    if variant.seconds > RENEWABLE:
        clinic.server.await_api()
        clinic.remote.shell("mv /var/lib/wardmesh-sensor/identity/identity.pem /root")
        clinic.enrol_remote(f"--replace {sensor['id']}")
    else:
        clinic.remote.shell("systemctl start wardmesh-sensor")
    yield from ()


def lose_interface(clinic: Clinic, variant: Variant) -> Causes:
    with striking(clinic, variant):
        clinic.server.shell(f"ip link delete {MIRROR}")
    yield MIRROR
    clinic.mirror = network.plug(clinic.server, MIRROR)


def rename_interface(clinic: Clinic, variant: Variant) -> Causes:
    def rename(old: str, new: str) -> None:
        clinic.server.shell(f"ip link set {old} down; ip link set {old} name {new}; ip link set {new} up")

    with striking(clinic, variant):
        rename(MIRROR, "enp3s0")
    yield MIRROR
    rename("enp3s0", MIRROR)


def disable_interface(clinic: Clinic, variant: Variant) -> Causes:
    with striking(clinic, variant):
        clinic.server.shell(f"ip link set {MIRROR} down")
    yield MIRROR
    clinic.server.shell(f"ip link set {MIRROR} up")


def change_address(clinic: Clinic, variant: Variant) -> Causes:
    with striking(clinic, variant):
        clinic.console.address = f"{LAN}.{int(clinic.console.address.rpartition('.')[2]) + 1}"
        network.set_address(clinic.server, clinic.console.address)
        clinic.update_dns()
    yield from ()


def change_name(clinic: Clinic, variant: Variant) -> Causes:
    with striking(clinic, variant):
        clinic.console.name = f"ward-{len(clinic.names)}"
        clinic.server.shell(f"echo {clinic.console.name} >/etc/hostname; hostname --file /etc/hostname")
        clinic.update_dns()
    yield from ()


def fill_disk(clinic: Clinic, variant: Variant) -> Causes:
    """Fill the machine's only disk to its last block. systemd cannot start the service on such a disk."""
    with striking(clinic, variant):
        clinic.server.attempt("fallocate --length $(df -B1 --output=avail / | tail -1) large || :; cat /dev/zero >rest")
    yield f"{NO_SPACE}|{NO_CONNECTION}" if variant.restart else NO_SPACE
    time.sleep(HOLD_SECONDS)
    clinic.server.shell("rm -f large rest")


@contextmanager
def restoring(clinic: Clinic) -> Iterator[None]:
    """Restore a backup after a loss. A later write is gone, the traffic history is back, and sessions have ended."""
    person = clinic.people[-1]
    scans = "flows list --since=-3650d --limit 1"
    assert clinic.server.ask(scans), "the staged scans left no traffic"
    backup = clinic.server.current_backup()
    assert person.inventory().status == 200, "the session ended before the restore"
    later = clinic.write()
    yield
    clinic.restore(backup)
    clinic.server.await_api()
    assert clinic.server.devices()[later]["name"] != clinic.ledger[later], "a write outlived the restore"
    clinic.ledger[later] = None
    assert clinic.server.ask(scans), "the restore lost the traffic history"
    page = person.inventory()
    assert page.status in (303, 401), f"a session from before the restore was not sent to sign in: {page}"


def restore_backup(clinic: Clinic, _: Variant) -> Causes:
    with restoring(clinic):
        clinic.server.stop()
        clinic.server.shell(f"mv {DATA}/node/data $(mktemp -d -p /root)")
    yield from ()


def lose_machine(clinic: Clinic, _: Variant) -> Causes:
    with restoring(clinic):
        clinic.replace_server()
    yield from ()
