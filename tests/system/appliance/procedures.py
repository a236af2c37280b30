"""The manual's backup procedures, and the package's promises about the backup folder."""

import re

from harness.process import CommandError

from appliance import health, manual
from appliance.accidents import Causes, Variant
from appliance.clinic import Clinic
from appliance.machine import until
from appliance.server import BACKUPS, RECOVERY_FILE, Server

REMEDY = "ReadWritePaths="


def await_backup(server: Server, folder: str) -> None:
    server.next_backup(folder)
    until(f"{RECOVERY_FILE} in {folder}", server.path(f"{folder}/{RECOVERY_FILE}").exists)


def warns_of_disk(server: Server) -> bool:
    return any("backup" in line and "disk" in line and "quorum" not in line for line in server.doctor().lines("!"))


def backup_folder(clinic: Clinic, _: Variant) -> Causes:
    """The package's folder is private and outlives a purge. The service starts without it, and writes to a mount."""
    server = clinic.server
    owner = server.shell(f"stat --format %U:%a {BACKUPS}")
    assert owner == "wardmesh:700", f"{BACKUPS} has the owner and mode {owner}"
    server.shell("cp /etc/default/wardmesh defaults; dpkg --purge wardmesh")
    assert server.backups(), "the purge deleted the backups"
    server.install(clinic.packages, "wardmesh")
    server.shell(f"mv defaults /etc/default/wardmesh; mv {BACKUPS} aside; systemctl enable --now wardmesh")
    server.await_api()
    server.shell(f"mv aside {BACKUPS}; systemctl restart wardmesh")
    mount_backup_disk(server)
    server.next_backup()
    server.shell("systemctl restart wardmesh")
    server.next_backup()
    unmount_backup_disk(server)
    yield from ()


def mount_backup_disk(server: Server) -> None:
    server.shell(f"mount -t tmpfs -o size=1g,mode=700,uid=$(id -u wardmesh) backups {BACKUPS}")


def unmount_backup_disk(server: Server) -> None:
    server.shell(f"systemctl stop wardmesh; umount {BACKUPS}; systemctl start wardmesh")


def backup_disk(clinic: Clinic, _: Variant) -> Causes:
    """`doctor` warns until the backups are on another disk, which then also gets the recovery file."""
    server = clinic.server
    await_backup(server, BACKUPS)
    until("doctor's warning of backups on the data's disk", lambda: warns_of_disk(server))
    mount_backup_disk(server)
    await_backup(server, BACKUPS)
    until("the end of doctor's warning of backups on the data's disk", lambda: not warns_of_disk(server))
    unmount_backup_disk(server)
    yield from ()


def other_folder(clinic: Clinic, _: Variant) -> Causes:
    server = clinic.server
    server.configure("WARDMESH_BACKUP_ARGS", f"--backup-dir /backup --backup-recipient {clinic.recipient}")
    server.shell("systemctl restart wardmesh")
    yield REMEDY
    journal = server.journal("wardmesh")
    manual.follow(server, manual.OTHER_FOLDER, recipient=clinic.recipient)
    await_backup(server, "/backup")
    assert REMEDY in journal, f"the journal did not name {REMEDY}"
    health.eventually("doctor to succeed", lambda: health.check_doctor(clinic))
    server.shell("rm /etc/systemd/system/wardmesh.service.d/backup.conf; systemctl daemon-reload")
    manual.follow(server, manual.BACK_UP, recipient=clinic.recipient)


def refused_restore(clinic: Clinic, _: Variant) -> Causes:
    """A restore leaves existing data alone."""
    clinic.server.stop()
    try:
        clinic.restore(min(clinic.server.backups()))
    except CommandError as error:
        assert "node/data" in str(error), f"the refusal does not name node/data: {error}"
    else:
        raise AssertionError("a restore over existing data was not refused")
    clinic.server.start()
    yield from ()


def lose_recovery_file(clinic: Clinic, _: Variant) -> Causes:
    """A backup alone gives a server with its data and the default settings."""
    backup = clinic.server.current_backup()
    clinic.replace_server(lost_file=RECOVERY_FILE)
    clinic.server.endpoint = ""
    printed = clinic.restore(backup)
    health.eventually("the acknowledged data", lambda: health.check_ledger(clinic))
    for topic in ("people|person", "sensor", "secret"):
        assert re.search(topic, printed, re.IGNORECASE), f"the restore says nothing of '{topic}': {printed}"
    yield from ()
