"""A Debian machine: systemd in a systemd-nspawn container, with a disk and a clock of its own."""

import os
import signal
import subprocess
import tempfile
from pathlib import Path

from harness.process import CommandError, Runner, Waiter

from appliance.clock import Clock, variables

# No proxy or Wardmesh setting of the host reaches a machine.
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8"}
# The image is sparse. A node needs 512 MiB of free space.
DISK_SIZE = "4G"
CLOCK = Path("/etc/clock")
# systemd-nspawn sees only the machine's own control group, as a unified hierarchy.
IN_CGROUP = """echo $$ >"$0/cgroup.procs" && exec unshare --cgroup --pid --fork --mount-proc sh -ec '
    umount --lazy /sys/fs/cgroup; mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount -t tmpfs tmpfs /run; exec "$@"' - "$@"
"""

run = Runner(120, ENVIRONMENT)
until = Waiter(60, pause=0.5, tolerated=(CommandError, OSError))


def child(parent: int, name: str) -> int:
    return int(until(name, lambda: run(f"pgrep --parent {parent} --exact {name}"), 20))


class Machine:
    """A booted copy of the file system `root`, without a network."""

    def __init__(self, root: Path, name: str, clock: Clock) -> None:
        self.name = name
        self.folder = Path(tempfile.mkdtemp())
        self.mount_disk(root)
        self.boot(clock)

    def mount_disk(self, root: Path) -> None:
        script = f"""cd "$0"; mkdir disk root
            truncate -s {DISK_SIZE} image; mkfs.ext4 -q -m 0 image; mount -o loop,noinit_itable image disk; rm image
            mkdir disk/upper disk/work
            mount -t overlay -o "lowerdir=$1,upperdir=disk/upper,workdir=disk/work" overlay root
            echo {self.name} >root/etc/hostname
            # No name server, and a journal in memory that outlives a full disk.
            rm -rf root/etc/resolv.conf root/var/log/journal"""
        run(("sh", "-ec", script, self.folder, root))

    def boot(self, clock: Clock) -> None:
        cgroup = tempfile.mkdtemp(dir=os.environ["APPLIANCE_CGROUP"])
        command = [
            *("sh", "-c", IN_CGROUP, cgroup, "systemd-nspawn", "--boot", "--register=no", "--keep-unit"),
            *("--private-network", "--resolv-conf=off", "--link-journal=no", "--console=read-only"),
            "--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self",
            *(f"--directory={self.folder}/root", f"--machine={self.name}", f"--bind-ro={clock.folder}:{CLOCK}"),
        ]
        console = self.folder / "console"
        with console.open("w") as log:
            self.container = subprocess.Popen(
                command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        try:
            self.pid = child(child(self.container.pid, "systemd-nspawn"), "systemd")
            until("the boot", lambda: self.shell("systemctl is-active multi-user.target"))
        except AssertionError as error:
            raise CommandError(f"{self.name} did not boot: {error}\n{console.read_text()}") from error

    def destroy(self) -> None:
        """Cut the power and discard the disk."""
        if self.container.poll() is None:
            os.kill(self.pid, signal.SIGKILL)
            self.container.wait(60)
            run(("umount", "--lazy", self.folder / "root", self.folder / "disk"))

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        """Run a script as root in /root, by the machine's clock, up to its first failing command."""
        enter = ("nsenter", f"--target={self.pid}", "--all", "env", "--chdir=/root", *variables(CLOCK))
        return run.attempt((*enter, "sh", "-ec", script))

    def shell(self, script: str) -> str:
        """Return the standard output of a script, which must succeed."""
        done = self.attempt(script)
        if done.returncode:
            raise CommandError(f"'{script}' exited with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def path(self, inside: str) -> Path:
        return Path(f"/proc/{self.pid}/root{inside}")

    def install(self, packages: Path, name: str) -> None:
        """Install a package. The only change to its unit is the machine's clock."""
        (package,) = packages.glob(f"{name}_*.deb")
        self.path("/opt/package.deb").write_bytes(package.read_bytes())
        drop_ins = self.path(f"/etc/systemd/system/{name}.service.d")
        drop_ins.mkdir(exist_ok=True)
        (drop_ins / "clock.conf").write_text(f"[Service]\nEnvironment={' '.join(variables(CLOCK))}\n")
        self.shell("dpkg --install /opt/package.deb")

    def journal(self, unit: str, lines: int = 1000) -> str:
        return self.shell(f"journalctl --unit {unit} --lines {lines} --output cat --all")
