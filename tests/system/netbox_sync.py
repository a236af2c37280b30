"""Syncs 2,000 devices each way with a real NetBox, and kills the leader while it writes.

Usage: netbox_sync.py TOOLS BINARIES, in new network and PID namespaces. TOOLS holds NetBox, PostgreSQL and Redis,
and keeps the migrated database for the next run.
"""

import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

from harness.load import Sensor
from harness.nodes import HTTP, TIMEOUT, Client, Node, run, start_with_secrets, until

TOOLS, BUILD = (Path(argument).resolve() for argument in sys.argv[1:])
LISTED, OBSERVED, BOTH = 2_000, 2_000, 1_000
URL = "http://127.0.0.1:18000"
SETTINGS = """
ALLOWED_HOSTS, SECRET_KEY, API_TOKEN_PEPPERS = ["*"], "s" * 50, {1: "p" * 50}
DATABASES = {"default": {"NAME": "postgres", "USER": "netbox", "HOST": "127.0.0.1"}}
REDIS = {use: {"HOST": "127.0.0.1", "DATABASE": number} for number, use in enumerate(["tasks", "caching"])}
ISOLATED_DEPLOYMENT, CENSUS_REPORTING_ENABLED = True, False
"""
SEED = f"""
from dcim.models import *
from ipam.models import *
from users.models import *
site = Site.objects.create(name="St James", slug="st-james")
role = DeviceRole.objects.create(name="Infusion pump", slug="pump")
maker = Manufacturer.objects.create(name="Fluxline", slug="fluxline")
model = DeviceType.objects.create(manufacturer=maker, model="Model 7", slug="model-7")
Prefix.objects.create(prefix="10.7.0.0/16", scope=site, vlan=VLAN.objects.create(vid=70, name="Pumps"))
Device.objects.bulk_create(
    Device(name=f"pump-{{n}}", serial=f"SN{{n:05}}", site=site, role=role, device_type=model, description="theirs")
    for n in range({LISTED}))
token = Token(user=User.objects.create_superuser("sync"))
token.save()
print(f"nbt_{{token.key}}.{{token.token}}")
"""


def start_netbox(folder: Path) -> str:
    """Returns an API token."""
    def call(*command: str | Path, user: str | None = None) -> str:
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, user=user, cwd=folder).stdout

    os.environ |= {"NETBOX_ROOT": str(folder / "netbox"), "PATH": f"{TOOLS}/bin:{os.environ['PATH']}"}
    data, migrated = folder / "database", TOOLS / "migrated.sql"
    data.mkdir()
    shutil.chown(data, "nobody")
    call("initdb", "--username=netbox", "--encoding=UTF8", data, user="nobody")
    call("pg_ctl", "start", "-D", data, "-l", data / "log", "-o", f"-F -k {data}", user="nobody")
    subprocess.Popen(["redis-server", "--save", ""], stdout=subprocess.DEVNULL, cwd=folder)
    call("netbox", "setup", "--target", folder / "netbox")
    (folder / "netbox/conf/configuration.py").write_text(SETTINGS)
    database = ("-h", "127.0.0.1", "-U", "netbox", "-d", "postgres", "-f", migrated)
    if migrated.exists():
        call("psql", *database)
    else:
        call("netbox", "migrate")
        call("pg_dump", *database)
    token = call("netbox", "shell", "-c", SEED).split()[-1]
    subprocess.Popen(["gunicorn", "-b", "127.0.0.1:18000", "-w2", "-t300", "--log-level=error", "netbox.wsgi"])
    until("NetBox", lambda: netbox(token, "dcim/sites/"))
    return token


def netbox(token: str, path: str, method: str = "GET") -> Any:
    request = urllib.request.Request(f"{URL}/api/{path}", headers={"Authorization": f"Bearer {token}"}, method=method)
    with HTTP.open(request, timeout=TIMEOUT) as response:
        return json.loads(response.read() or "null")


def pump_reports(path: Path) -> None:
    """One datagram of each pump. The first half of the serial numbers is in NetBox."""
    with path.open("wb") as capture:
        capture.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1))
        for n in range(LISTED - BOTH, LISTED - BOTH + OBSERVED):
            eui = f"001B21FFFE00{n:04X}"
            text = (
                f"\vMSH|^~\\&|P{n}^{eui}^EUI-64||||||ORU^R01|1|P|2.6|||||||||IHE_PCD_001\rOBR|1\r"
                f"OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P{n}^^{eui}^EUI-64\r"
                f"OBX|2|ST|531972^MDC_ID_PROD_SPEC_SERIAL^MDC|1.0.0.2|SN{n:05}||||||R\r\x1c\r"
            ).encode()
            ethernet = struct.pack(">6sIHH", bytes.fromhex("001b21010001"), 0x001B2100, n, 0x800)
            ip = struct.pack(">HHIBBHHHI", 0x4500, 28 + len(text), 0, 64, 17, 0, 0x0A07, n, 0x0A07FF01)
            frame = ethernet + ip + struct.pack(">4H", 4600, 4600, 8 + len(text), 0) + text
            capture.write(struct.pack("<4I", 1_767_600_000, n, len(frame), len(frame)) + frame)


def start_cluster(folder: Path, token: str) -> tuple[list[Node], Client]:
    nodes, cli = start_with_secrets(BUILD, folder, {"netbox": token})
    sensor = Sensor(BUILD, folder, "a", nodes)
    sensor.enrol(cli(nodes[0], "token create --site a --name a")["token"])
    pump_reports(folder / "pumps.pcap")
    assert sensor.replay(folder / "pumps.pcap", "max").wait(TIMEOUT) == 0
    until("the pumps", lambda: len(nodes[0].rows("devices", **{"class": "infusion-pump"})) == OBSERVED)
    return nodes, cli


def check(folder: Path) -> None:
    token = start_netbox(folder)
    nodes, cli = start_cluster(folder, token)

    def count(query: str) -> int:
        return int(netbox(token, f"dcim/devices/?limit=1&fields=id&{query}")["count"])

    options = f"--url {URL} --secret-file netbox --site-map st-james=a --write-back --stage"
    cli(nodes[0], f"connectors add netbox --type netbox {options}")
    preview = cli(nodes[0], "connectors test netbox")
    assert [preview[key] for key in ("added", "written_back", "staged")] == [LISTED, BOTH, OBSERVED - BOTH], preview
    assert count("") == LISTED and not nodes[0].rows("devices/lists")
    HTTP.open(f"http://{nodes[0].http}/api/v1/connectors/netbox/sync", b"", TIMEOUT).close()
    for _ in range(10):
        try:
            until("the first staged devices", lambda: count("status=staged"))
            break
        except AssertionError:
            assert nodes[0].rows("connectors")[0]["status"] == "running", nodes[0].rows("connectors")
    leader = nodes.pop(nodes[0].get("cluster")["leader"] - 1)
    leader.kill()
    print(f"killed the leader after {count('status=staged')} staged devices")
    assert 0 < count("status=staged") < OBSERVED - BOTH
    wait = (BUILD / "wardmesh", "connectors", "sync", "netbox", "--server", f"http://{nodes[0].http}")
    until("a new leader", lambda: nodes[0].rows("connectors"))
    subprocess.run(wait, check=False, timeout=1200)
    again = cli(nodes[0], "connectors sync netbox")["result"]
    assert [again[key] for key in ("added", "updated", "removed", "staged", "unchanged")] == [0, 0, 0, 0, LISTED], again

    fields = "fields=serial,status,description,custom_fields&ordering=id&limit=1000"
    theirs = [one for at in range(0, 5000, 1000) for one in netbox(token, f"dcim/devices/?{fields}&offset={at}")["results"]]
    assert sorted(one["serial"] for one in theirs) == [f"SN{n:05}" for n in range(LISTED + OBSERVED - BOTH)]
    ours = {one["serial"]: one["id"] for one in nodes[0].rows("devices", **{"class": "infusion-pump"})}
    assert {one["serial"]: link for one in theirs if (link := one["custom_fields"]["wardmesh_id"])} == ours
    assert all(one["description"] == "theirs" for one in theirs[:LISTED])
    assert [(one["entries"], one["matched"]) for one in nodes[0].rows("devices/lists")] == [(LISTED, BOTH)]
    assert [(one["vlan"], one["name"]) for one in nodes[0].rows("networks") if one["name"]] == [(70, "Pumps")]

    netbox(token, f"dcim/devices/{netbox(token, 'dcim/devices/?name=pump-0')['results'][0]['id']}/", "DELETE")
    assert cli(nodes[0], "connectors sync netbox")["result"]["removed"] == 1
    (folder / "secrets/netbox").write_text("nbt_wrong.wrong")
    cli.refused(nodes[0], "connectors sync netbox", "HTTP 403")
    until("a finding", lambda: nodes[0].rows("findings", rule="connector-failing"))
    assert nodes[0].rows("devices/lists")[0]["entries"] == LISTED - 1
    print(f"{LISTED} devices were read and {OBSERVED} written, each once")


if os.getpid() != 1:
    sys.exit("this starts servers on fixed ports, so it runs only in new namespaces")
run("ip", "link", "set", "lo", "up")
with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
    Path(name).chmod(0o755)
    check(Path(name))
