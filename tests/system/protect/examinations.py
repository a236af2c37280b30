"""pynetdicom performs examinations with and without MPPS. The counts are true, and no UID or exact time is kept.

Run as a script, it is the archive or one modality.
"""

import json
import sys
import time
from typing import TYPE_CHECKING, Any

from pydicom import Dataset, dcmread  # type: ignore[import-not-found]
from pydicom.data import get_testdata_file  # type: ignore[import-not-found]
from pynetdicom import AE, evt  # type: ignore[import-not-found]

if TYPE_CHECKING:
    from lab import Lab

MPPS, CT, ECHO = "1.2.840.10008.3.1.2.3.3", "1.2.840.10008.5.1.4.1.1.2", "1.2.840.10008.1.1"
UID = "2.25.888000888"
# m: with MPPS. s: without. d: discontinued before any image. r: the last study again. e: only an echo.
PLANS = {"mmdm": 4, "ssrs": 3, "smsm": 4, "e": 0}


def archive() -> None:
    entity = AE()
    for syntax in (MPPS, CT, ECHO):
        entity.add_supported_context(syntax)
    accept = [(evt.EVT_C_STORE, lambda _: 0), (evt.EVT_N_CREATE, lambda _: (0, None))]
    entity.start_server(("", 11113), block=False, evt_handlers=[*accept, (evt.EVT_N_SET, lambda _: (0, None))])
    print("listening", flush=True)
    time.sleep(600)


def modality(server: str, plan: str) -> None:
    def send(syntax: str, operation: str, *arguments: Any) -> None:
        entity = AE("CT_" + plan.upper())
        entity.add_requested_context(syntax)
        association = entity.associate(server, 11113)
        assert getattr(association, operation)(*arguments)
        association.release()

    def step(operation: str, number: int, status: str) -> None:
        data = Dataset()
        data.PatientName, data.PerformedProcedureStepStatus = "CANARY", status
        send(MPPS, operation, data, MPPS, f"{UID}.9.{number}")

    image = dcmread(get_testdata_file("CT_small.dcm"))
    for number, kind in enumerate(plan, 1):
        if kind in "md":
            step("send_n_create", number, "IN PROGRESS")
            step("send_n_set", number, "IN PROGRESS" if kind == "m" else "DISCONTINUED")
        if kind in "ms":
            image.StudyInstanceUID = f"{UID}.{number}"
        for instance in range(1, 4 if kind in "msr" else 0):
            image.SOPInstanceUID = f"{UID}.{number}.{instance}"
            send(CT, "send_c_store", image)
        if kind == "m":
            step("send_n_set", number, "COMPLETED")
        if kind == "e":
            send(ECHO, "send_c_echo")


def check(lab: "Lab") -> None:
    from lab import PEER, run, wait_for

    lab.forget()
    lab.start(f"{lab.peer} {sys.executable} -B {__file__}", "listening")
    addresses = {plan: f"10.{subnet}.0.10" for subnet, plan in enumerate(PLANS, 70)}
    with lab.recording("campus"):
        for plan, address in addresses.items():
            subnet = int(address.split(".")[1])
            run(f"{lab.host(f'ct{subnet}', subnet, [address])} {sys.executable} -B {__file__} {PEER[0]} {plan}")

    def counts() -> dict[str, int]:
        return {plan: lab.ask(f"devices utilisation {address}")["examinations"] for plan, address in addresses.items()}

    wait_for(f"the counts {PLANS}, not {counts()}", lambda: counts() == PLANS, 20)
    events = lab.ask("events list --since -1d")
    reports = [event for event in events if "usage.observed_minutes" in event.get("attributes", {})]
    assert reports and all(event["observed_at"][14:19] == "00:00" for event in reports), reports
    lab.stop_node()
    for kept in [json.dumps(events).encode(), *(path.read_bytes() for path in lab.data.rglob("*") if path.is_file())]:
        assert b"CANARY" not in kept and UID.encode() not in kept
    print(f"{sum(PLANS.values())} examinations of {len(PLANS)} modalities were counted")


if __name__ == "__main__":
    modality(*sys.argv[1:]) if sys.argv[1:] else archive()
