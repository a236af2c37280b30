"""One HTTP server as the soak's webhook receiver, CMMS export, NVD mirror, TAXII collection and Redmine."""

import gzip
import hashlib
import json
import threading
import urllib.parse
import uuid
from collections import Counter
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

LISTED = 10_000
CVES_A_YEAR, CVES_AN_UPDATE = 200, 50
INDICATORS_AN_UPDATE = 200
PRODUCTS = (
    "o:microsoft:windows_7",
    "o:microsoft:windows_10",
    "a:openbsd:openssh",
    "a:apache:http_server",
    "o:example:dripline_firmware",
)


def cve(year: int, number: int) -> dict[str, Any]:
    match = {"vulnerable": True, "criteria": f"cpe:2.3:{PRODUCTS[number % len(PRODUCTS)]}:*:*:*:*:*:*:*:*"}
    score = {"vectorString": "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H", "baseScore": 4 + number % 59 / 10}
    record = {
        "id": f"CVE-{year}-{900_000 + number}",
        "published": f"{year}-01-01T00:00:00.000",
        "lastModified": f"{year}-01-01T00:00:00.000",
        "vulnStatus": "Analyzed",
        "descriptions": [{"lang": "en", "value": f"Invented flaw {number}."}],
        "metrics": {"cvssMetricV31": [{"type": "Primary", "cvssData": score}]},
        "configurations": [{"nodes": [{"operator": "OR", "cpeMatch": [match]}]}],
    }
    return {"cve": record}


def indicator(number: int) -> dict[str, Any]:
    times = dict.fromkeys(("created", "modified", "valid_from"), "2020-01-01T00:00:00.000Z")
    pattern = {"pattern_type": "stix", "pattern": f"[domain-name:value = 'bad-{number}.example.net']"}
    return {"type": "indicator", "spec_version": "2.1", "id": f"indicator--{uuid.UUID(int=number)}", **times, **pattern}


class Counterparts(ThreadingHTTPServer):
    """Each `revision` moves a tenth of the listed equipment, and publishes more CVEs and indicators."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.revision = 0
        self.deliveries: Counter[str] = Counter()
        self.announced: set[str] = set()
        self.tickets: list[dict[str, Any]] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def equipment(self) -> bytes:
        rows = (f"T{n},SN{n:06X},Ward {n % 40 + (self.revision if n % 10 == 0 else 0)}\n" for n in range(LISTED))
        return f"Asset Tag,Serial Number,Room\n{''.join(rows)}".encode()

    def feed(self, name: str) -> bytes:
        if name == "modified":
            numbers = range(CVES_A_YEAR, CVES_A_YEAR + CVES_AN_UPDATE * (self.revision + 1))
            records = [cve(datetime.now(UTC).year, number) for number in numbers]
        else:
            records = [cve(int(name), number) for number in range(CVES_A_YEAR)]
        count = len(records)
        head = {"resultsPerPage": count, "startIndex": 0, "totalResults": count, "format": "NVD_CVE", "version": "2.0"}
        return json.dumps(head | {"vulnerabilities": records}).encode()

    def redmine(self, path: str) -> dict[str, Any]:
        url = urllib.parse.urlsplit(path)
        if url.path == "issues.json":
            marker = urllib.parse.parse_qs(url.query)["subject"][0].removeprefix("~")
            return {"issues": [ticket for ticket in self.tickets if marker in ticket["subject"]]}
        if url.path.startswith("issues/"):
            return {"issue": self.tickets[int(url.path.removeprefix("issues/").removesuffix(".json")) - 1]}
        return {}

    def create_ticket(self, issue: dict[str, Any]) -> bytes:
        self.tickets.append(issue | {"id": len(self.tickets) + 1, "status": {"name": "New", "is_closed": False}})
        return json.dumps({"issue": self.tickets[-1]}).encode()

    def file(self, path: str) -> bytes:
        if path == "/equipment.csv":
            return self.equipment()
        if path.startswith("/redmine/"):
            return json.dumps(self.redmine(path.removeprefix("/redmine/"))).encode()
        if path.startswith("/taxii/"):
            objects = [indicator(number) for number in range(INDICATORS_AN_UPDATE * (self.revision + 1))]
            return json.dumps({"more": False, "objects": objects}).encode()
        name, _, extension = path.removeprefix("/nvd/nvdcve-2.0-").partition(".")
        if extension == "meta":
            digest = hashlib.sha256(self.feed(name)).hexdigest()
            return f"lastModifiedDate:{datetime.now(UTC).isoformat(timespec='seconds')}\r\nsha256:{digest}\r\n".encode()
        return gzip.compress(self.feed(name))


class Handler(BaseHTTPRequestHandler):
    server: Counterparts

    def answer(self, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.answer(self.server.file(self.path))

    def body(self) -> str:
        return self.rfile.read(int(self.headers["Content-Length"])).decode()

    def do_PUT(self) -> None:
        """Accepts a ticket's comment."""
        self.body()
        self.answer(b"{}")

    def do_POST(self) -> None:
        body = self.body()
        if self.path == "/redmine/issues.json":
            self.answer(self.server.create_ticket(json.loads(body)["issue"]))
            return
        self.server.deliveries[f"{self.path} {self.headers['webhook-id']}"] += 1
        if self.path == "/findings":
            self.server.announced.update(body.split('"'))
        self.answer(b"")

    def log_message(self, *_: object, **__: object) -> None:
        pass
