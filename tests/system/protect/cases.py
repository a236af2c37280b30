"""The segmentation cases: rules from 21 days of history must pass the next clinical connection and stop strangers."""

import json
import time
from collections.abc import Callable
from pathlib import Path

import acl
import packets
import pcap
from lab import HERE, SHARED_DATA, Lab, attempt, run, wait_for
from packets import Filter

CAPTURES = HERE.parents[2] / "tests/golden/network/policies/cases"
ADVISORIES = SHARED_DATA / "csaf/icsma/2022"
STRANGER, OFFICE = "10.20.9.9", "10.20.3.66"
NEW_CLOUD_ADDRESS, STANDBY_ENGINE = "198.19.113.201", "10.20.0.21"
UDP_FLAW = "CVE-2022-38100"
ENGINES, DACLS = ["nftables", "suricata"], ["radius-dacl", "ise-dacl"]
ACLS = ["cisco-acl", *DACLS]
FORMATS = ENGINES + ACLS


class Case:
    """A node with the history of one case, and an approved policy for a class or patch for an advisory."""

    def __init__(self, lab: Lab, router: Filter, name: str, subject: str) -> None:
        self.lab, self.router, self.name = lab, router, name
        self.later = packets.unicast(pcap.read(self.capture("later.pcap")))
        assert set(packets.outcomes(self.later, router).values()) == {"passes"}, "blocked without rules"
        lab.forget()
        self.ingest("history.pcap.gz", time.time() - pcap.DAY)
        if is_advisory(subject):
            self.policy = subject
            run(lab.command(f"advisories import {advisory_file(subject)}"))
            lab.ask(f"policies patch {subject}")
        else:
            self.policy = "learned"
            level = "" if "--level" in subject else "--level services"
            lab.ask(f"policies learn {self.policy} --class {subject} {level}")
        blocked = lab.approve(self.policy)["blocked"]
        assert is_advisory(subject) or not blocked, f"the history is blocked: {blocked}"
        self.devices = lab.export(self.policy, "edl").split()

    def capture(self, part: str) -> Path:
        return CAPTURES / f"{self.name}-{part}"

    def ingest(self, part: str, end: float) -> None:
        frames = pcap.ending_at(pcap.read(self.capture(part)), end)
        self.lab.ingest(pcap.write(self.lab.folder / f"{self.name}-{int(end)}.pcap", frames))

    def refusal(self, form: str) -> str:
        done = attempt(self.lab.command(f"policies export {self.policy} --site local --format {form} --enforce"))
        return done.stderr if done.returncode else ""

    def outcomes(self, form: str) -> dict[packets.Packet, str]:
        engine = {"nftables": self.lab.nftables, "suricata": self.lab.suricata}.get(form)
        if not engine:
            return packets.outcomes(self.later, acl.enforcing(form, self.lab.export(self.policy, form), self.devices))
        with engine(self.policy):
            assert "ct helper" not in run("nft list ruleset")
            return packets.outcomes(self.later, self.router)

    def expect(self, forms: list[str], excused: str = "") -> set[str]:
        """Strangers are stopped and all else passes. Returns the formats that are wrong only about one host."""
        wrong = set()
        for form in forms:
            for first, outcome in self.outcomes(form).items():
                hosts = {str(first.source.address), str(first.destination.address)}
                if outcome != ("stopped" if hosts & {STRANGER, OFFICE} else "passes"):
                    assert excused in hosts, f"{form}: {first}: {outcome}"
                    wrong.add(form)
        return wrong

    def is_mitigated(self, form: str) -> bool:
        self.lab.ask(f"policies confirm {self.policy} --site local --format {form}")
        exposures = self.lab.rows("exposures", advisory=self.policy, state=["affected", "mitigated"])
        assert exposures
        return any(one["state"] == "mitigated" for one in exposures)


def is_advisory(subject: str) -> bool:
    return subject.startswith("ICSMA-")


def advisory_file(subject: str) -> Path:
    return ADVISORIES / f"{subject.lower()}.json"


def right_in_all(case: Case) -> None:
    case.expect(FORMATS)


def finding_names_address(case: Case) -> None:
    def findings() -> list[object]:
        found = case.lab.rows("findings", rule="policy-interruption")
        return [one for one in found if one["severity"] == "critical" and NEW_CLOUD_ADDRESS in json.dumps(one)]

    if case.expect(FORMATS, excused=NEW_CLOUD_ADDRESS):
        case.lab.ask(f"policies confirm {case.policy} --site local --format nftables")
        assert not findings()
        time.sleep(2)
        case.ingest("between.pcap", time.time())
        wait_for("a finding that names the address", findings, 120)


def port_acls_are_refused(case: Case) -> None:
    case.expect([*ENGINES, "cisco-acl"])
    for form in DACLS:
        assert "10.20.1.0/24" in case.refusal(form), f"{form} is not refused for the subnet: {case.refusal(form)}"


def claim_changes_nothing(case: Case) -> None:
    case.ingest("between.pcap", time.time())
    assert case.lab.rows("devices", ip=OFFICE)
    case.expect(FORMATS)


def right_or_refused(case: Case) -> None:
    """The advisory's flaw is reached over UDP, so a format without state may be refused for it."""
    case.expect(ENGINES + [form for form in ACLS if UDP_FLAW not in case.refusal(form)])
    assert case.is_mitigated("nftables")


def stopped_or_not_mitigated(case: Case) -> None:
    for form in case.expect(FORMATS, excused=OFFICE):
        assert not case.is_mitigated(form), f"{form} lets {OFFICE} in, but mitigates"


def verify_fails(case: Case) -> None:
    verify = f"policies verify {case.policy} --site local"
    assert case.lab.ask(verify)["verified"]
    done = attempt(case.lab.command(f"{verify} --capture {case.capture('later.pcap')} -o json"))
    assert done.returncode and STANDBY_ENGINE in done.stdout + done.stderr, done
    assert not done.stdout or not json.loads(done.stdout)["verified"], done


CASES: list[tuple[str, str, Callable[[Case], None]]] = [
    ("rpc-port-after-reboot", "ct-scanner", right_in_all),
    ("ftp-passive", "patient-monitor", right_in_all),
    ("tftp", "patient-monitor", right_in_all),
    ("discovery-reply", "patient-monitor", right_in_all),
    ("connection-open-before-server-first", "patient-monitor", right_in_all),
    ("cloud-address-changes", "infusion-pump", finding_names_address),
    ("second-dns-server", "infusion-pump", right_in_all),
    ("standby-in-dns-answer", "infusion-pump", right_in_all),
    ("second-domain-controller", "ct-scanner", right_in_all),
    ("own-subnet-not-mirrored", "patient-monitor", port_acls_are_refused),
    ("ftp-server-beyond-router", "patient-monitor", right_in_all),
    ("claims-central-station", "patient-monitor", claim_changes_nothing),
    ("alarm-to-alarm-manager", "infusion-pump --level boundary", right_in_all),
    ("new-unit-of-same-model", "patient-monitor --level boundary", right_in_all),
    ("second-archive", "ct-scanner --level boundary", right_in_all),
    ("monthly-drug-library", "infusion-pump --level boundary", right_in_all),
    ("discovery-after-restart", "patient-monitor --level boundary", right_in_all),
    ("patch-for-udp-flaw", "ICSMA-22-244-01", right_or_refused),
    ("patch-covers-some-cves", "ICSMA-22-251-01", stopped_or_not_mitigated),
    ("patch-peer-only-pinged", "ICSMA-22-244-01", right_or_refused),
    ("patch-verify-drops-standby", "ICSMA-22-244-01", verify_fails),
]


def check(lab: Lab) -> None:
    failed = []
    with packets.router() as router:
        for name, subject, judge in CASES:
            if is_advisory(subject) and not lab.has(advisory_file(subject), name):
                continue
            try:
                judge(Case(lab, router, name, subject))
                print(f"{name}: right")
            except (AssertionError, RuntimeError) as error:
                print(f"{name}: WRONG: {error!r}")
                failed.append(name)
    assert not failed, failed
