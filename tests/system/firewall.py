"""A site that reaches its node only through tinyproxy, then over UDP too, then over a slow link.

Runs as process 1 of new network and PID namespaces: see leg_firewall in legs.sh.
"""

import json
import os
import shlex
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from harness.process import Runner, Waiter

WARDMESH = Path(os.environ["WARDMESH_BIN"]).resolve() / "wardmesh"
NODE = "192.0.2.1"
ENVIRONMENT = {
    "PATH": os.environ["PATH"],
    "WARDMESH_SERVER": f"https://{NODE}:8443",
    "WARDMESH_CA": "nodes/authority/api-ca.pem",
    "WARDMESH_TOKEN_FILE": "nodes/authority/admin-token",
}
TIMEOUT = 240
run = Runner(TIMEOUT, ENVIRONMENT)
until = Waiter(TIMEOUT, pause=0.5)


def spawn(name: str, line: str) -> subprocess.Popen[bytes]:
    with Path(f"{name}.out").open("w") as out, Path(f"{name}.log").open("w") as log:
        return subprocess.Popen(shlex.split(line), env=ENVIRONMENT, stdout=out, stderr=log)


def ask(line: str) -> Any:
    return json.loads(run(f"{WARDMESH} {line} -o json"))


def firewall(allowed: str = "") -> None:
    """Drop everything from the site, except to the proxy and what a further rule accepts."""
    Path("rules").write_text(f"""flush ruleset
        table inet firewall {{
            chain input {{
                type filter hook input priority 0
                tcp dport 3128 accept
                {allowed}
                iifname centre drop
            }}
        }}
    """)
    run("nft -f rules")


def build_site() -> str:
    """Return the prefix that runs a command at the site."""
    holder = spawn("site", "unshare --net sh -c 'echo ready; exec sleep infinity'")
    until("the site's namespace", Path("site.out").read_text)
    site = f"nsenter --net --target {holder.pid}"
    run(f"ip link add centre type veth peer name wan netns {holder.pid}")
    for where, device, address in (("", "centre", NODE), (site, "wan", "192.0.2.2")):
        run(f"{where} ip address add {address}/24 dev {device}")
        run(f"{where} ip link set {device} up")
        run(f"{where} ip link set lo up")
    firewall()
    Path("proxy.conf").write_text("Port 3128\nBasicAuth sensor secret\nConnectPort 4433\nConnectPort 8443\n")
    spawn("proxy", "tinyproxy -d -c proxy.conf")
    Path("login").write_text("sensor:secret\n")
    Path("sensor.toml").write_text(f"""
        identity = {{ certificate = "id/identity.pem", key = "id/identity.pem", authority = "id/ca.pem" }}
        spool.folder = "spool"
        uplink = {{ proxy = "http://{NODE}:3128", proxy_credentials = "login" }}
    """)
    return site


def start_node() -> None:
    """The ingest CA is subordinate, has an RSA key, and is named as Active Directory names one."""
    run(f"env -i {WARDMESH} cluster configure nodes --hosts {NODE} --in-place")
    new, ca = "openssl req -x509 -nodes -newkey rsa:2048 -days 365", f"nodes/{NODE}/authority/ingest-ca"
    run(f"{new} -subj /DC=org/DC=example/CN=Root -keyout root.key -out root.pem")
    name = "/DC=org/DC=example/OU=IT/OU=PKI+L=North/CN=Ingest"
    run(f"{new} -subj {name} -CA root.pem -CAkey root.key -keyout {ca}.key -out {ca}.pem")
    spawn("node", f"{WARDMESH} node run --config nodes/{NODE}/aggregator.toml")
    ask("cluster init --if-needed --expect 1")
    ask("sites add a")


def enrol(site: str) -> None:
    run(f"{site} {WARDMESH} sites list", status=7)
    for variable in ("WARDMESH_PROXY", "HTTPS_PROXY"):
        proxied = f"{site} env {variable}=http://sensor:secret@{NODE}:3128 {WARDMESH}"
        command = json.loads(run(f"{proxied} token create --site a -o json"))["command"]
    run(f"{site} {command.replace('wardmesh-sensor', f'{WARDMESH} sensor')} --config sensor.toml")
    run("openssl verify -CAfile root.pem -untrusted id/ca.pem id/identity.pem")
    report = run(f"{site} {WARDMESH} sensor doctor --config sensor.toml")
    assert f"TCP through proxy {NODE}:3128" in report, report
    print("the CLI, enrolment and doctor work through the proxy")


class Replay:
    """A replay of simulated traffic at the site."""

    def __init__(self, site: str, traffic: str, speed: str) -> None:
        run(f"{WARDMESH} simulate -o site.pcap --site a --seed 1 {traffic}")
        self.before = self.stored()
        self.process = spawn("sensor", f"{site} {WARDMESH} sensor replay site.pcap --again --speed {speed} -c sensor.toml")

    @staticmethod
    def stored() -> int:
        return len(ask("events list --all --since 2020-01-01"))

    @staticmethod
    def transports() -> list[str]:
        lines = Path("sensor.log").read_text().splitlines()
        return ["tcp" if "tcp" in line else "quic" for line in lines if "online" in line]

    def finish(self) -> None:
        assert self.process.wait(TIMEOUT) == 0
        summary, stored = json.loads(Path("sensor.out").read_text()), self.stored() - self.before
        # Acknowledgements also count batches that the previous start had not yet deleted from the spool.
        assert 0 < stored == summary["events_emitted"] <= summary["events_acked"], (stored, summary)
        print(f"{stored} events stored once, over {' then '.join(self.transports())}")


def deliver(site: str) -> None:
    replay = Replay(site, "--devices 200 --minutes 10", "max")
    replay.finish()
    assert set(replay.transports()) == {"tcp"}
    replay = Replay(site, "--devices 40 --minutes 10", "15x")
    until("delivery over TCP", lambda: replay.stored() > replay.before)
    firewall("udp dport 4433 accept")
    replay.finish()
    assert (replay.transports()[0], replay.transports()[-1]) == ("tcp", "quic")


def crawl(site: str) -> None:
    """Queue a backlog behind 128 kbit/s. Both ends read one clock, so the true offset is zero."""
    run(f"{site} tc qdisc add dev wan root tbf rate 128kbit burst 4kb latency 400ms")
    for transport in ("tcp", "auto"):
        replay = Replay(f"{site} env WARDMESH__UPLINK__TRANSPORT={transport}", "--devices 600 --minutes 10", "max")
        began, worst = time.monotonic(), 0
        while replay.process.poll() is None and time.monotonic() - began < TIMEOUT:
            worst = max(worst, abs(ask("sensors list")[0]["clock_offset_ms"]))
            time.sleep(1)
        seconds = time.monotonic() - began
        replay.finish()
        print(f"  a backlog of {seconds:.0f} s gave a clock offset of at most {worst} ms")
        assert seconds > 10, "the backlog is too small to prove anything"
        assert worst < 2_000


def main() -> None:
    assert os.getpid() == 1, "run this through '.ci/full firewall'"
    assert not run("ip link show up"), "not a new namespace"
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        os.chdir(folder)
        try:
            site = build_site()
            start_node()
            enrol(site)
            deliver(site)
            crawl(site)
        except Exception:
            for log in Path().glob("*.log"):
                print(f"--- {log}", *log.read_text().splitlines()[-15:], sep="\n")
            raise


if __name__ == "__main__":
    main()
