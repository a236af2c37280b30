"""From a capture of DCMTK transfers to loaded rules: known traffic passes, and a stranger's does not."""

import json
import re
import shlex
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from lab import DEVICE, HERE, PEER, STRANGER, Lab, run, succeeds, wait_for

ENDPOINT = f"{sys.executable} {HERE}/endpoint.py"
POLICY, PATCH = "scanners", "FICTIONAL-26-001"
IMAGE = "(0008,0016) UI =CTImageStorage\n(0008,0018) UI [2.25.1]\n(0008,0060) CS [CT]\n"
# DCMTK has no IPv6, so the endpoint's service on this port stands in.
FEED = 3613
TRACKING = "table inet own { chain forward { type filter hook forward priority 0; ct state established accept; }; }"

Flow = tuple[str, str, str, int]


def answered(host: str, flows: list[Flow], size: int = 5) -> list[bool]:
    return list(json.loads(run(f"{host} {ENDPOINT} try {size}", json.dumps(flows))))


def feeds(host: str, sources: list[str], destinations: list[str]) -> list[bool]:
    """Tries TCP and fragmented UDP in both families."""
    pairs = zip(sources, destinations, strict=True)
    return answered(host, [(*pair, protocol, FEED) for pair in pairs for protocol in ("tcp", "udp")], 4000)


def stores(lab: Lab, host: str, address: str) -> bool:
    return succeeds(f"{host} storescu -R --timeout 3 {address} 104 {lab.folder}/image.dcm")


def known_traffic_passes(lab: Lab) -> bool:
    transfers = [stores(lab, lab.device, PEER[0]), stores(lab, lab.peer, DEVICE[0])]
    return all(transfers + feeds(lab.device, DEVICE, PEER) + feeds(lab.peer, PEER, DEVICE))


def stranger_reaches(lab: Lab) -> list[bool]:
    return [stores(lab, lab.stranger, DEVICE[0]), *feeds(lab.stranger, STRANGER, DEVICE)]


@contextmanager
def open_connection(host: str, address: str) -> Iterator[Callable[[], bool]]:
    """Connects to a server that speaks first, and yields a test of whether its data still arrives."""
    command = shlex.split(f"{host} {ENDPOINT} hold {address} {FEED}")
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:

        def is_alive() -> bool:
            assert client.stdout
            print(file=client.stdin, flush=True)
            return bool(client.stdout.readline())

        assert is_alive()
        yield is_alive


def prepare(lab: Lab) -> None:
    """Captures normal traffic, then learns and approves a policy and a patch."""
    run(f"dump2dcm +te {lab.write('image.txt', IMAGE)} {lab.folder}/image.dcm")
    for host, addresses in [(lab.device, DEVICE), (lab.peer, PEER), (lab.stranger, STRANGER)]:
        lab.start(f"{host} storescp --debug --disable-host-lookup --ignore 104", "storescp")
        lab.start(f"{host} {ENDPOINT} serve {','.join(addresses)} {FEED}", "ready")
    with lab.recording() as capture:
        assert known_traffic_passes(lab)
    wait_for("the device", lambda: lab.rows("devices", ip=DEVICE[1]))
    device = lab.rows("devices", ip=DEVICE[0])[0]["id"]
    lab.ask(f"devices label {device} --class lab-analyser --vendor Glucolux --model 'DropGas 2' --reason test")
    learn = f"policies learn {POLICY} --class lab-analyser --level services"
    wait_for("traffic", lambda: succeeds(lab.command(learn)) and len(lab.ask(learn)["definition"]["entries"]) >= 6)
    run(lab.command(f"advisories import {HERE}/../../../cli/demo/advisory.json"))
    lab.ask(f"policies patch {PATCH}")
    print(run(lab.command(f"policies verify {PATCH} --site local --capture {capture}")), end="")
    for name in (POLICY, PATCH):
        assert not succeeds(lab.command(f"policies export {name} --site local --format nftables --enforce"))
        assert lab.approve(name)["blocked"] == []


def check(lab: Lab) -> None:
    for engine in (lab.nftables, lab.suricata):
        with engine(POLICY, ""):
            assert all(stranger_reaches(lab)), "monitor mode blocked"
        for name in (POLICY, PATCH):
            with (
                open_connection(lab.device, PEER[0]) as outbound,
                open_connection(lab.peer, DEVICE[1]) as inbound,
                engine(name),
            ):
                assert outbound() and inbound(), "an open connection stalled"
                assert known_traffic_passes(lab)
                assert not any(stranger_reaches(lab))
                assert feeds(lab.device, DEVICE, STRANGER) == [name == PATCH] * 4
                assert all(feeds(lab.stranger, STRANGER, PEER)), "other hosts were affected"
            assert all(stranger_reaches(lab)), "the rollback left something behind"
            print(f"{engine.__name__}, {name}: known traffic passes and the stranger is blocked until rollback")
    drift_and_block(lab)


def drift_and_block(lab: Lab) -> None:
    """Confirms a patch that is not loaded, then blocks the stranger of the drift finding for a short time."""
    # The last packets of the stranger's earlier connections would be drift too.
    wait_for("closed connections", lambda: not run(f"{lab.device} ss -Hnt sport = :{FEED}"))
    lab.ask(f"policies confirm {PATCH} --site local --format nftables")
    with lab.recording():
        assert stores(lab, lab.stranger, DEVICE[0])
    wait_for("drift", lambda: lab.ask(f"policies get {PATCH}")["sites"][0]["status"] == "drifted")
    finding = lab.rows("findings", rule="policy-drift")[0]["id"]
    # The stranger has stored images, so it passes for a care host.
    name = lab.ask(f"policies block {finding} --peer {STRANGER[0]} --for 25s")["name"]
    offender = lab.ask(f"policies get {name}")["definition"]["bindings"]["local"]["role:offender"]
    assert offender == STRANGER[:1], (offender, lab.rows("findings", rule="policy-drift"))
    lab.approve(name)
    with lab.nftables(name):
        assert not stores(lab, lab.stranger, DEVICE[0])
        assert known_traffic_passes(lab)
        wait_for("the block's end", lambda: stores(lab, lab.stranger, DEVICE[0]))
    lab.approve(lab.ask(f"policies block {finding} --peer {STRANGER[0]}")["name"])
    print("drift is found, and a block ends by itself")
    block_cuts_open_connections(lab, name)


def block_cuts_open_connections(lab: Lab, name: str) -> None:
    """The engine runs before the connections open, as on a router in use. Either end may be the one that sends."""
    rules = lab.write("inline.rules", "")

    def load_nftables() -> None:
        run("nft -f -", lab.export(name, "nftables"))

    def load_suricata() -> None:
        rules.write_text(lab.export(name, "suricata"))
        engine.send_signal(signal.SIGUSR2)
        wait_for("the reload", lambda: "reload complete" in max(lab.folder.glob("suricata-*.log")).read_text())

    run("nft -f -", TRACKING)
    with lab.inline(rules) as engine:
        for load in (load_nftables, load_suricata):
            with (
                open_connection(lab.stranger, DEVICE[0]) as inbound,
                open_connection(lab.device, STRANGER[0]) as outbound,
                open_connection(lab.device, PEER[0]) as other,
            ):
                load()
                assert other() and not inbound() and not outbound(), load.__name__
            for table in re.findall(r"table inet wardmesh\w+", run("nft list tables")):
                run(f"nft delete {table}")
    run("nft delete table inet own")
    print("a block cuts its offender's open connections in nftables and in Suricata")
