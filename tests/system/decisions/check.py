"""Checks that a new build changes no decision in the data of the frozen releases.

Usage: check.py COMPAT BINARIES            compare, before and after `cluster upgrade`
       check.py COMPAT BINARIES RELEASE    record the exports of a release, with that release's own binaries

No finished unit of work may reopen or change its firmware, no exposure may reopen, and no approved export may change
a rule, apart from those in `corrected.list`. Each release is opened today, and in the minute after it stopped, as in an upgrade of a live cluster.
"""

import gzip
import hashlib
import json
import re
import signal
import sys
import tarfile
import tempfile
import time
import urllib.error
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path
from threading import Lock
from typing import Any

from harness.nodes import HTTP, TIMEOUT, Client, Node, run

RECORDED = Path(__file__).resolve().parent
FORMATS = ("nftables", "suricata", "cisco-acl", "radius-dacl", "ise-dacl", "aerleon", "aerleon-stateful", "edl", "mud")
COMMENT = re.compile(r"\s*(#|!|remark\b|comment: wardmesh-)")
# A stamp decides on no packet, and the checksum in the name of a Cisco list includes it.
STAMP = re.compile(r"(?<=wardmesh-[0-9a-f]{16})[-a-z0-9]+|(?<=_in)_[0-9a-f]{8}$|(?<=_out)_[0-9a-f]{8}$", re.MULTILINE)

# The leader reviews all work every three seconds. This covers its recheck of the devices and the next reviews.
SETTLE_SECONDS = 10

# The minute after the last entry in each release's log.
LAST_MINUTES = {
    "24e6b9bc": datetime.fromisoformat("2026-12-27T07:08Z"),
    "e568564b": datetime.fromisoformat("2026-12-27T07:08Z"),
    "55efdc0e": datetime.fromisoformat("2026-12-27T07:09Z"),
    "a98d919f": datetime.fromisoformat("2026-12-27T07:08Z"),
}

# Nodes draw their ports from one generator.
PORTS = Lock()


@contextmanager
def opened(release: Path, build: Path, clock: datetime | None = None) -> Iterator[Node]:
    """Run a node on a copy of a release's data, by default with the machine's clock."""
    with tempfile.TemporaryDirectory(prefix="wardmesh-decisions-") as name:
        folder = Path(name)
        with PORTS:
            node = Node(folder, 1)
        if clock:
            node.set_clock(clock)
        # The volume has its own node ID.
        node.config.write_text(node.config.read_text().replace("id=1\n", ""))
        run(build / "wardmesh", "certs", "create", folder / "ca")
        with tarfile.open(release / "node-data.tar.gz") as archive:
            archive.extraction_filter = getattr(tarfile, "data_filter", None)
            archive.extractall(folder)
        (folder / "data").rename(folder / node.name)
        try:
            node.start(build)
            yield node
        finally:
            node.kill()


def rules(node: Node, path: str) -> str:
    """Return a hash of an export without its comments, or the status of its refusal."""
    try:
        with HTTP.open(f"http://{node.http}/api/v1/{path}", timeout=TIMEOUT) as response:
            lines = response.read().decode().splitlines()
    except urllib.error.HTTPError as error:
        return f"status-{error.code}"
    text = "\n".join(line for line in lines if line.strip() and not COMMENT.match(line))
    if any("wardmesh-" in line for line in lines):
        text = STAMP.sub("", text)
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def approved_exports(node: Node) -> dict[str, str]:
    """Return the hash of each approved revision and of each site's combination, in every format that can hold it."""
    paths = set()
    for policy in node.rows("policies"):
        for site in (site for site in policy["sites"] if site.get("approved_revision")):
            paths.add(f"policies/{policy['name']}/export?site={site['site']}&revision={site['approved_revision']}&")
            paths.add(f"sites/{site['site']}/rules?")
    queries = [f"{path}enforce=true&format={name}" for path in sorted(paths) for name in FORMATS]
    hashes = {query: rules(node, query) for query in queries}
    return {query: digest for query, digest in hashes.items() if not digest.startswith("status-4")}


def corrected(release: str) -> dict[str, str]:
    """Return the hashes of a release's exports that had a fault, and deliberately have other rules now."""
    lines = (RECORDED / "corrected.list").read_text().splitlines()
    return {line.split()[1]: line.split()[2] for line in lines if line.startswith(f"{release} ")}


def changed_units(node: Node, answers: dict[str, Any]) -> Iterator[str]:
    """Name each unit that a release had finished and that now has another state or firmware."""
    for path in (path.removeprefix("/api/v1/") for path in answers if path.endswith("/units")):
        now = {unit["device"]: unit for unit in node.rows(path)}
        for was in answers[f"/api/v1/{path}"]:
            unit = now[was["device"]]
            if was["state"] in ("fixed", "done") and any(unit[key] != was[key] for key in ("state", "firmware")):
                yield f"{path}: {was['name']} is {unit['state']} on {unit['firmware']}: {unit['reason']}"


def changed_exposures(node: Node, answers: dict[str, Any], is_live: bool) -> Iterator[str]:
    """Name each exposure of a release that now has another state. Days later, only `fixed` cannot have expired."""
    for path in (path for path in answers if re.fullmatch(r"/api/v1/devices/\w+/exposures", path)):
        kept = [was for was in answers[path] if is_live or was["state"] == "fixed"]
        now = {one["id"]: one for one in node.get(path.removeprefix("/api/v1/"))["data"]} if kept else {}
        for was in kept:
            exposure = now.get(was["id"], {"state": "gone", "reason": "it no longer matches"})
            if exposure["state"] != was["state"]:
                yield f"{was['id']} was {was['state']} and is {exposure['state']}: {exposure['reason']}"


def check(compat: Path, build: Path, recorded: Path, is_live: bool) -> list[str]:
    """Return the decisions of one release that the build has changed."""
    release = compat / recorded.stem
    name = f"{release.name} {'in its last minute' if is_live else 'today'}"
    answers = json.loads(gzip.decompress((release / "answers.json.gz").read_bytes()))
    exports = dict(line.split() for line in recorded.read_text().splitlines())
    exports |= corrected(release.name)
    faults: list[str] = []
    with opened(release, build, LAST_MINUTES[release.name] if is_live else None) as node:
        for stage in ("as it opens", "after cluster upgrade"):
            time.sleep(SETTLE_SECONDS)
            changed = [f"{path} is now {now}" for path, was in exports.items() if (now := rules(node, path)) != was]
            changed += [*changed_units(node, answers), *changed_exposures(node, answers, is_live)]
            faults += [f"{name}, {stage}: {fault}" for fault in changed]
            Client(build)(node, "cluster upgrade")
    print(f"{name}: {len(exports)} exports compared, {len(faults)} faults")
    return faults


def main(compat: str, binaries: str, release: str = "") -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    build = Path(binaries).resolve()
    if release:
        with opened(Path(compat, release), build) as node:
            lines = [f"{path} {digest}\n" for path, digest in approved_exports(node).items()]
        (RECORDED / f"{release}.txt").write_text("".join(lines))
        return 0
    with ThreadPoolExecutor() as pool:
        checks = [
            pool.submit(check, Path(compat), build, recorded, is_live)
            for recorded in sorted(RECORDED.glob("*.txt"))
            for is_live in (True, False)
        ]
        faults = [fault for one in checks for fault in one.result()]
    print(*faults, sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
