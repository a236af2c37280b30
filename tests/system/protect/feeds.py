"""Fetches group feeds as a firewall does, with HTTP Basic and a token that can read nothing else."""

import json
import re
import uuid

from clinical import POLICY
from lab import DEVICE, HERE, SERVER, Lab, run

MAC = "00:1b:21:00:01:02"
OPENAPI = HERE.parents[2] / "aggregator/openapi.json"
DENIED = (401, 403)


def fetch(path: str, options: str) -> tuple[int, str]:
    answer = run(f"curl --silent --noproxy * --max-time 20 --write-out %{{http_code}} {options} {SERVER}{path}")
    return int(answer[-3:]), answer[:-3]


def lists_the_device(feed: str, token: str) -> None:
    def body(form: str) -> str:
        status, text = fetch(f"{feed}?format={form}", f"-u x:{token}")
        assert status == 200, text
        return text

    assert body("pan-os").splitlines() == body("fortigate").splitlines() == DEVICE
    assert body("macs").splitlines() == [MAC]
    (group,) = json.loads(body("check-point"))["objects"]
    assert group["ranges"] == DEVICE and uuid.UUID(group["id"]).version == 4
    (endpoint,) = json.loads(body("ise"))["devices"]
    assert (endpoint["mac"], endpoint["class"], endpoint["model"]) == (MAC.upper(), "lab-analyser", "DropGas 2")
    assert endpoint["risk"]


def reads_nothing_else(token: str, own: str, other: str) -> None:
    """Tries every documented path that needs a token, and the other group."""
    documented = [path for path, methods in json.loads(OPENAPI.read_text())["paths"].items() if "get" in methods]
    paths = {"/api/v1" + re.sub(r"\{\w+\}", POLICY, path.removeprefix("/api/v1")) for path in documented}
    guarded = [path for path in sorted(paths - {own}) if fetch(path, "")[0] in DENIED]
    assert "/api/v1/devices" in guarded and f"/api/v1/policies/{POLICY}/export" in guarded
    for options in (f"-u x:{token}", f"--oauth2-bearer {token}"):
        for path in [*guarded, other, "/api/v1/groups"]:
            assert (answer := fetch(path, options))[0] in DENIED, f"{path}: {answer}"
        assert fetch(own.removesuffix("/feed"), f"{options} -X DELETE")[0] in DENIED


def check(lab: Lab) -> None:
    approved = lab.ask(f"groups create approved --policy {POLICY} --site local")
    filtered = lab.ask("groups create filtered --filter class=lab-analyser")
    for group in (approved, filtered):
        assert [fetch(group["feed"], options)[0] for options in ("", "-u x:wrong")] == [401, 401]
        lists_the_device(group["feed"], group["token"])
    assert all(group["fetched_at"] for group in lab.ask("groups list"))
    reads_nothing_else(approved["token"], approved["feed"], filtered["feed"])
    print("group feeds answer HTTP Basic in each format, and their token reads nothing else")
