"""Runs Wardmesh on loopback and uses it through its command line and API."""

import csv
import http.client
import json
import os
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlencode

from fleet import Installed
from records import Json

COLUMNS = ("Asset Tag", "Manufacturer", "Model", "Software Version", "Operating System")
PARTIAL_RESULT = 8


class Server:
    def __init__(self, binary: Path, folder: Path) -> None:
        self.binary, self.folder, self.token = binary, folder, folder / "data/admin-token"
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.address = f"127.0.0.1:{probe.getsockname()[1]}"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("WARDMESH_")}
        self.notes: list[str] = []

    def run(self, *arguments: str) -> str:
        connection = ["--server", f"http://{self.address}", "--token-file", str(self.token), "--timeout", "900"]
        command = [str(self.binary), *arguments, *connection, "-o", "json"]
        result = subprocess.run(command, check=False, capture_output=True, text=True, env=self.environment)
        message = f"wardmesh {' '.join(arguments[:2])} exited with {result.returncode}: {result.stderr[-600:].strip()}"
        if result.returncode == PARTIAL_RESULT:
            self.notes.append(message)
        elif result.returncode:
            raise RuntimeError(message)
        return result.stdout

    def get(self, path: str, **query: str) -> Json:
        connection = http.client.HTTPConnection(self.address, timeout=300)
        try:
            headers = {"Authorization": f"Bearer {self.token.read_text().strip()}"}
            connection.request("GET", f"/api/v1/{path}?{urlencode(query)}", headers=headers)
            response = connection.getresponse()
            if response.status != http.HTTPStatus.OK:
                raise RuntimeError(f"GET {path} answered {response.status}: {response.read()[:300]!r}")
            answer: Json = json.load(response)
            return answer
        finally:
            connection.close()

    def rows(self, path: str) -> list[Json]:
        """Reads every page of a list."""
        rows: list[Json] = []
        query = {"limit": "1000"}
        while True:
            page = self.get(path, **query)
            rows += page["data"]
            if not (cursor := page["page"].get("next")):
                return rows
            query["cursor"] = cursor

    def enter(self, fleet: list[Installed]) -> None:
        """SBOMs come first, because each takes longer to import once there is equipment to match."""
        for item in fleet:
            if item.component:
                self.attach_sbom(item)
        equipment = self.folder / "equipment.csv"
        with equipment.open("w", newline="", encoding="utf-8") as file:
            writer = csv.DictWriter(file, COLUMNS)
            writer.writeheader()
            writer.writerows(item.row for item in fleet)
        self.run("devices", "import", str(equipment))

    def attach_sbom(self, item: Installed) -> None:
        sbom = self.folder / f"{item.tag}.cdx.json"
        document = {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "components": [item.component]}
        sbom.write_text(json.dumps(document))
        model = ["--vendor", item.row["Manufacturer"], "--model", item.row["Model"]]
        self.run("sboms", "import", str(sbom), *model, "--firmware", item.row["Software Version"])

    def import_records(self, data: Path) -> None:
        paths = [str(data / name) for name in ("nvd", "derived-nvd-2.0.json.gz", "cvelist", "osv")]
        self.run("advisories", "import", *paths)

    def exposures(self) -> list[Json]:
        """Reads until two lists have the same length, in case matching lags behind an import."""
        count = -1
        for _ in range(20):
            rows = self.rows("exposures")
            if len(rows) == count:
                return rows
            count = len(rows)
            time.sleep(2)
        raise RuntimeError("the list of exposures keeps changing")

    def asset_ids(self) -> dict[str, str]:
        ids: dict[str, str] = {}
        query = {"limit": "1000"}
        while True:
            page = self.get("risks", **query)
            for risk in page["data"]:
                equipment = risk.get("equipment")
                member = equipment if isinstance(equipment, dict) else {"id": equipment}
                if (tag := risk.get("asset_tag") or member.get("asset_tag")) and member.get("id"):
                    ids[tag] = member["id"]
            if not (cursor := page.get("page", {}).get("next")):
                return ids
            query["cursor"] = cursor

    def claims_checked(self, asset: str, cve: str) -> bool:
        meta = self.get("exposures", advisory=cve, device=asset).get("meta") or {}
        return bool((meta.get("coverage") or {}).get("checked") == 1)


@contextmanager
def serving(binary: Path) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="cve-matching-") as name:
        server, log = Server(binary, Path(name)), Path(name) / "serve.log"
        command = [str(binary), "serve", "--data", f"{name}/data", "--listen", server.address]
        with log.open("w") as file:
            process = subprocess.Popen(command, stdout=file, stderr=file, env=server.environment)
        try:
            deadline = time.monotonic() + 120
            while True:
                try:
                    server.run("sites", "list")
                    break
                except RuntimeError:
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise RuntimeError(f"wardmesh serve did not start: {log.read_text()[-1000:]}") from None
                    time.sleep(0.5)
            yield server
        finally:
            process.terminate()
            try:
                process.wait(60)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
