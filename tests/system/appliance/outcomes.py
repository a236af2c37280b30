"""Accidents after which everything runs, but an attack or a flaw would go unnoticed."""

import re
import time

from appliance import health
from appliance.accidents import HOLD_SECONDS, Causes, Variant
from appliance.clinic import Clinic
from appliance.clock import MINUTE
from appliance.mail import Mailbox
from appliance.network import DESK, LAN, Device, export_flows
from appliance.server import BACKUPS, DATA

# docs/administer/mirror.md
GRADED_SECONDS = 2 * MINUTE
BLIND_SECONDS = 15 * MINUTE


def hang_up(clinic: Clinic, _: Variant) -> Causes:
    """Renewal hooks send SIGHUP."""
    pid = clinic.server.main_pid()
    clinic.server.shell(f"kill -HUP {pid}")
    time.sleep(3)
    assert clinic.server.main_pid() == pid, "SIGHUP ended the server"
    yield from ()


def mirror_one_way(clinic: Clinic, _: Variant) -> Causes:
    device = Device(clinic.mirror)
    device.speak()
    device.talk_one_way()
    cause = f"one direction.*{device.ip}"
    health.poll(f"doctor to name '{cause}'", lambda: clinic.server.doctor().names(cause), GRADED_SECONDS)
    yield from ()


def lose_mirror(clinic: Clinic, _: Variant) -> Causes:
    """The switch forgets its mirror session, and sends only broadcasts. The sensor reports once a minute."""
    devices = [Device(clinic.mirror) for _number in range(30)]
    ends = time.monotonic() + BLIND_SECONDS + MINUTE
    while time.monotonic() < ends:
        for device in devices:
            device.broadcast()
        Device(clinic.remote_mirror).speak()
        time.sleep(20)
    yield "not capturing"


def stall_reader(clinic: Clinic, _: Variant) -> Causes:
    """The remote sensor's reader stops without exiting."""
    sensor = clinic.remote.shell("systemctl show --value --property MainPID wardmesh-sensor")
    clinic.remote.shell(f"pkill -STOP --parent {sensor}")
    yield from ()


def fill_spool(clinic: Clinic, _: Variant) -> Causes:
    """While the server is down, a router exports more flows than the remote sensor's smallest spool holds."""
    config = clinic.remote.path("/etc/wardmesh-sensor/sensor.toml")
    before = config.read_text()
    source = f'[[source]]\ntype = "netflow"\nlisten = "0.0.0.0:2055"\nexporters = ["{DESK}/32"]\n'
    config.write_text(f"{before}[spool]\nbudget_bytes = {2 << 20}\n{source}")
    clinic.remote.shell("systemctl restart wardmesh-sensor")
    clinic.server.stop()
    export_flows((f"{LAN}.2", 2055), 150_000, clinic.true_clock.now())
    # The sensor waits ten seconds for each flow's other direction.
    time.sleep(15)
    clinic.server.start()

    def batches() -> int:
        return sum(sensor["batches"] for sensor in clinic.server.ask("sensors list"))

    def is_drained() -> bool:
        earlier = batches()
        time.sleep(5)
        return batches() - earlier <= 2

    health.check_capture(clinic, clinic.remote_mirror, "remote")
    health.poll("the spool to drain", is_drained)
    yield r"spool.*lost \d+ events from"
    health.eventually("the acknowledged data", lambda: health.check_ledger(clinic))
    config.write_text(before)
    clinic.remote.shell("systemctl restart wardmesh-sensor")
    for finding in clinic.server.ask("list findings --filter rule:sensor-disk-full"):
        clinic.server.ask(f"findings resolve {finding['id']}")


def close_mailbox(clinic: Clinic, _: Variant) -> Causes:
    """The mail about an attack waits until the mail server is back."""
    Mailbox.is_open = False
    attacker = Device(clinic.mirror)
    attacker.scan()
    try:
        yield "sinks mail"
    finally:
        Mailbox.is_open = True
    health.await_mail(attacker)


def fail_feeds(clinic: Clinic, _: Variant) -> Causes:
    """The machine has no name server, so each download fails."""
    server = clinic.server
    defaults = server.path("/etc/default/wardmesh")
    before = defaults.read_text()
    arguments = re.findall(r'^WARDMESH_SERVE_ARGS="(.*)"$', before, re.MULTILINE)[-1]
    server.configure("WARDMESH_SERVE_ARGS", f"{arguments} --update-advisories")
    server.shell("systemctl restart wardmesh")
    yield "feeds"
    defaults.write_text(before)
    server.shell("systemctl restart wardmesh")


def unmount_disk(clinic: Clinic, _: Variant) -> Causes:
    """The server starts on an empty folder, and must leave the real server's backups alone."""
    server = clinic.server

    def backups() -> dict[str, int]:
        return {file.name: file.stat().st_mtime_ns for file in server.path(BACKUPS).iterdir() if file.is_file()}

    server.stop()
    before = backups()
    server.shell(f"mount -t tmpfs -o size=2g,mode=700,uid=$(id -u wardmesh) empty {DATA}")
    server.start()
    yield "restore"
    time.sleep(HOLD_SECONDS)
    assert backups() == before, "the empty server changed the backup folder"
    server.shell(f"systemctl stop wardmesh; umount {DATA}; systemctl start wardmesh")
