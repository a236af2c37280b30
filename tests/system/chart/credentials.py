"""The Secrets that `wardmesh certs kubernetes` writes are those that the pods mount, and vouch for the names that are dialled."""

import base64
import subprocess

import yaml

from pods import pods

SERVICE = "wardmesh-api.wardmesh.svc.cluster.local"
NODE = "wardmesh-2.wardmesh-nodes.wardmesh.svc.cluster.local"


def mounted(case):
    """Names and keys of the Secrets that a case's pods want."""
    keys = {"ingest-ca": {"tls.crt", "tls.key"}, "raft-ca": {"tls.crt", "tls.key"},
            "api-tls": {"tls.crt", "tls.key", "ca.crt"}, "admin": {"token"}}
    for thing in case.kind("StatefulSet"):
        for volume in pods(thing)[0][1]["volumes"]:
            if "secret" in volume:
                yield volume["secret"]["secretName"], keys[volume["name"]]


def faults(cases, wardmesh, folder):
    case = next(case for case in cases if str(case) == "wardmesh-aggregator default")
    command = [wardmesh, "certs", "kubernetes", "--release", "wardmesh", "--namespace", "wardmesh"]
    run = subprocess.run(command, capture_output=True, text=True, timeout=30)
    if run.returncode:
        yield f"wardmesh certs kubernetes: {run.stderr.strip()}"
        return
    written = {thing["metadata"]["name"]: thing for thing in yaml.safe_load_all(run.stdout) if thing}
    contents = {name: {key: base64.b64decode(value).decode() for key, value in thing.get("data", {}).items()}
                | thing.get("stringData", {}) for name, thing in written.items()}
    for name, keys in mounted(case):
        if missing := keys - contents.get(name, {}).keys():
            yield f"wardmesh certs kubernetes writes no {sorted(missing)} of {name}"
            return
    for key in ("tls.crt", "ca.crt"):
        (folder / key).write_text(contents["wardmesh-api-tls"][key])
    for name in (SERVICE, NODE, "localhost"):
        check = ["openssl", "verify", "-CAfile", "ca.crt", "-verify_hostname", name, "tls.crt"]
        run = subprocess.run(check, cwd=folder, capture_output=True, text=True)
        if run.returncode:
            yield f"the API's certificate is not good for {name}: {run.stderr.strip()}"
