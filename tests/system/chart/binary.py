"""The rendered configurations and the commands, accepted by the binaries that are to run with them."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import commands
import credentials
from charts import ROOT

FOLDER = pathlib.Path(os.environ.get("WARDMESH_BIN", ROOT / "target/debug"))
SENSOR = "spiffe://wardmesh/tenant/default/sensor/018f0c5e-7a1b-7c3d-9e4f-a0b1c2d3e4f5"

# What is in the files that a configuration names, by their names' ends; any other path is a folder.
CERTIFICATES, KEYS, TOKENS = (".crt", "certificate.pem", "authority.pem", "trusted.pem"), (".key", "key.pem"), ("token", "client-secret", "account-key")


def throw_away(folder):
    """A certificate that signs itself, and its key."""
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
               "-subj", "/CN=checks", "-addext", f"subjectAltName=URI:{SENSOR}", "-keyout", folder / "key", "-out",
               folder / "certificate"]
    subprocess.run(command, check=True, capture_output=True)
    return (folder / "certificate").read_text(), (folder / "key").read_text()


def environment(case):
    """The variables of the first pod, as the kubelet makes them."""
    pod = case.kind("StatefulSet", "DaemonSet")[0]["spec"]["template"]["spec"]
    variables = {"POD_NAME": "wardmesh-0"}
    for it in pod["containers"][0].get("env", []):
        if "value" in it:
            variables[it["name"]] = re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], it["value"])
    return variables


# A sensor has its identity from `enroll`, and the chart says nothing of it.
ENROLLED = """
[identity]
certificate = "/identity/certificate.pem"
key = "/identity/key.pem"
authority = "/identity/authority.pem"
"""


def check(case, folder, certificate, key):
    """What the binary says against a case's configuration; nothing where it takes it."""
    def here(found):
        path = folder / case.name / found[1].lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        if path.name.endswith(CERTIFICATES):
            path.write_text(certificate)
        elif path.name.endswith(KEYS):
            path.write_text(key)
        elif path.name.endswith(TOKENS) or path.name == "password":
            path.write_text("0123456789abcdef" * 4)
        else:
            path.mkdir(parents=True, exist_ok=True)
        return f'"{path}"'

    file = folder / f"{case.chart}-{case.name}.toml"
    enrolled = ENROLLED if case.chart == "wardmesh-sensor" else ""
    file.write_text(re.sub(r'"(/[^"]+)"', here, case.config() + enrolled))
    command = [FOLDER / case.chart, "config", "check", "--config", file]
    run = subprocess.run(command, env=environment(case), capture_output=True, text=True, timeout=30)
    return "" if run.returncode == 0 else f"{run.stdout}{run.stderr}".strip()


def faults(cases):
    if not shutil.which("openssl"):
        print("LEFT OUT: no openssl: what the binaries say of the charts is unknown")
        return
    missing = {name for name in ("wardmesh", *(case.chart for case in cases)) if not (FOLDER / name).exists()}
    for name in sorted(missing):
        print(f"LEFT OUT: no {name} in {FOLDER}: whether it takes what the charts give it is unknown")
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        certificate, key = throw_away(folder)
        for case in cases:
            if case.chart not in missing and (fault := check(case, folder, certificate, key)):
                yield f"{case}: {fault}"
        # The guides name these.
        (folder / "ca.crt").write_text(certificate)
        (folder / "token").write_text("0123456789abcdef" * 4)
        yield from commands.faults(cases, FOLDER, folder)
        if "wardmesh" not in missing:
            yield from credentials.faults(cases, FOLDER / "wardmesh", folder)
