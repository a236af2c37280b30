"""The machine that runs wardmesh.service, as its administrator uses it from a root shell."""

import json
import re
from dataclasses import dataclass
from typing import Any

from appliance.machine import Machine, until

DATA = "/var/lib/wardmesh"
BACKUPS = "/var/backups/wardmesh"
RECOVERY_FILE = "recovery-wardmesh.age"
API_CA = f"{DATA}/authority/api-ca.pem"


@dataclass(frozen=True)
class Diagnosis:
    """One run of `wardmesh doctor`."""

    status: int
    checks: str
    errors: str

    def lines(self, mark: str) -> list[str]:
        return [line for line in self.checks.splitlines() if line.startswith(mark)]

    def failures(self) -> str:
        return "\n".join([*self.lines("✗"), self.errors]).strip()

    def blames(self, cause: str) -> bool:
        """Whether `doctor` failed, with a match of `cause` in a failed line."""
        return self.status != 0 and re.search(cause, self.failures(), re.IGNORECASE) is not None

    def names(self, cause: str) -> bool:
        """Whether a failed line or a warning has a match of `cause`."""
        return re.search(cause, "\n".join([self.failures(), *self.lines("!")]), re.IGNORECASE) is not None

    def __str__(self) -> str:
        return f"{self.checks}{self.errors}exit status {self.status}"


class Server(Machine):
    endpoint = f"--server https://localhost:8443 --ca {API_CA}"

    def command(self, words: str) -> str:
        return f"wardmesh {words} {self.endpoint} --token-file {DATA}/admin-token --timeout 10"

    def ask(self, words: str) -> Any:
        return json.loads(self.shell(self.command(f"{words} -o json")) or "null")

    def doctor(self) -> Diagnosis:
        done = self.attempt(self.command("doctor"))
        return Diagnosis(done.returncode, done.stdout, done.stderr)

    def devices(self) -> dict[str, Any]:
        """Return the name and the first sighting of each device, by MAC address."""
        rows = [row["values"] for row in self.ask("list devices --all --columns name,mac,first_seen")]
        return {mac: {field: row[field][0] for field in ("name", "first_seen")} for row in rows for mac in row["mac"]}

    def await_api(self) -> None:
        until("the API", lambda: self.ask("sites list"))

    def configure(self, variable: str, value: str) -> None:
        with self.path("/etc/default/wardmesh").open("a") as defaults:
            defaults.write(f'{variable}="{value}"\n')

    def start(self) -> None:
        """Start the service as a boot does, whether or not it becomes ready."""
        self.shell("systemctl start --no-block wardmesh")

    def stop(self) -> None:
        self.shell("systemctl stop wardmesh")

    def main_pid(self) -> int:
        """Return the ID of `serve` in the machine, once it runs."""
        return int(until("serve to run", lambda: int(self.unit("MainPID"))))

    def unit(self, key: str) -> str:
        return self.shell(f"systemctl show --value --property {key} wardmesh")

    def backups(self, folder: str = BACKUPS) -> set[str]:
        return {file.name for file in self.path(folder).glob("wardmesh-*.snapshot.age")}

    def next_backup(self, folder: str = BACKUPS) -> str:
        earlier = self.backups(folder)
        return str(max(until(f"a new backup in {folder}", lambda: self.backups(folder) - earlier)))

    def current_backup(self) -> str:
        """Wait for a backup with every write so far. The next one may have begun already."""
        self.next_backup()
        return self.next_backup()
