"""Validates `list devices -o fhir` with Medplum's validator and with HL7's JSON schema.

Usage: WARDMESH_BIN=target/debug python3 tests/system/fhir.py FOLDER
FOLDER has the npm packages @medplum/core, @medplum/definitions and ajv.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PROGRAM = Path(os.environ["WARDMESH_BIN"]).resolve() / "wardmesh"

# Medplum checks the structure definitions but accepts unknown codes, which the schema rejects.
VALIDATOR = """
const core = require("@medplum/core"), { readJson } = require("@medplum/definitions");
for (const kind of ["types", "resources"])
  core.indexStructureDefinitionBundle(readJson(`fhir/r4/profiles-${kind}.json`));
const { definitions } = readJson("fhir/r4/fhir.schema.json");
definitions.ResourceList = { $ref: "#/definitions/Device" };
const ajv = new (require("ajv"))({ strict: false, unicodeRegExp: false, validateSchema: false });
const bundle = JSON.parse(require("fs").readFileSync(0, "utf8"));
for (const one of [bundle, ...(bundle.entry ?? []).map((entry) => entry.resource)]) core.validateResource(one);
if (!ajv.validate({ definitions, $ref: "#/definitions/Bundle" }, bundle)) throw new Error(ajv.errorsText());
"""


def errors(bundle: str) -> str:
    """Returns the validators' complaint, or nothing."""
    done = subprocess.run(
        ["node", "-e", VALIDATOR],
        input=bundle, cwd=sys.argv[1], capture_output=True, text=True, check=False,
    )
    return f"status {done.returncode}: {done.stderr[-1500:]}" if done.returncode else ""


def export(folder: str, url: str) -> tuple[str, str]:
    """Returns the bundle of all devices, one of them fully labelled, and an empty bundle."""

    def wardmesh(*words: str) -> str:
        access = ["--server", url, "--token-file", "data/admin-token"]
        return subprocess.check_output([PROGRAM, *words, *access], cwd=folder, text=True)

    deadline = time.monotonic() + 60
    while len(found := json.loads(wardmesh("list", "devices", "-o", "json"))) < 20:
        assert time.monotonic() < deadline, "the capture was not replayed"
        time.sleep(0.5)
    labels = ["name", "owner", "location", "serial", "asset-tag", "vendor", "model", "os", "firmware"]
    flags = [f'--{name}=Süd\u00a0"7" <b>' for name in labels]
    wardmesh("devices", "label", found[0]["id"], "--lifecycle=retired", *flags)
    # The capture is old, so the retired device has left the default list.
    export_of = ["list", "devices", "--all", "-o", "fhir", "--filter"]
    every_device = "lifecycle:discovered,proposed,approved,retired"
    return wardmesh(*export_of, every_device), wardmesh(*export_of, "q:no-such-device")


def main() -> None:
    """Exports a simulated ward and validates the result."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([PROGRAM, "simulate", "-o", "ward.pcap", "--devices", "26"], cwd=folder, check=True)
        serve = [str(PROGRAM), "serve", "--data", "data", "--listen", "127.0.0.1:0", "--replay", "ward.pcap"]
        with subprocess.Popen(serve, cwd=folder, stdout=subprocess.PIPE, text=True) as server:
            try:
                assert server.stdout
                full, empty = export(folder, server.stdout.readline().split()[-1])
            finally:
                server.terminate()
    if complaint := errors(full) or errors(empty):
        sys.exit(complaint)
    assert "status must be" in errors(full.replace('"inactive"', '"invented"')), "an invalid status passed"
    print(f"{len(json.loads(full)['entry'])} Device resources are valid")


if __name__ == "__main__":
    main()
