"""DCMTK and pynetdicom store pydicom's sample objects, and an archive forwards them. Only the senders are described."""

import json
import re
import sys
from pathlib import Path

import pydicom  # type: ignore[import-not-found]
from lab import PEER, PROGRAM, STRANGER, Lab, run

SAMPLES = Path(pydicom.__file__).parent / "data/test_files"
PYNETDICOM = f"{sys.executable} -m pynetdicom storescu --required-contexts"
# Between them they use each uncompressed syntax, deflate, encapsulated pixels and nested sequences.
SENDERS = [
    ("CT_small.dcm", "storescu"),
    ("MR_small_implicit.dcm", "storescu -R --propose-implicit"),
    ("MR_small_bigendian.dcm", "storescu -R --propose-big --max-send-pdu 4096"),
    ("examples_overlay.dcm", "storescu -R --propose-deflated"),
    ("JPEG2000.dcm", PYNETDICOM),
    ("examples_ybr_color.dcm", PYNETDICOM),
    ("waveform_ecg.dcm", PYNETDICOM),
    ("rtplan.dcm", PYNETDICOM),
]
TAGS = {"model": "0008,1090", "serial": "0018,1000", "firmware": "0018,1020"}
UID = "2.25.777000777"


def prepare(name: str, number: int, folder: Path) -> Path:
    """Copies a sample with a CANARY patient. Samples that share a serial number get their own."""
    sample = pydicom.dcmread(SAMPLES / name)
    sample.PatientName, sample.PatientID, sample.AccessionNumber = "CANARY^DOE", "CANARY", "CANARY"
    sample.StudyInstanceUID, sample.SeriesInstanceUID = f"{UID}.1", f"{UID}.2"
    sample.SOPInstanceUID = sample.file_meta.MediaStorageSOPInstanceUID = f"{UID}.3.{number}"
    if sample.get("DeviceSerialNumber"):
        sample.DeviceSerialNumber += f"A{number}"
    sample.save_as(folder / name)
    return folder / name


def dumped(path: Path) -> dict[str, str | None]:
    text = run(f"dcmdump --print-all --convert-to-utf8 {path}")
    found = {field: re.search(rf"^\({tag}\) .. \[(.*)\]", text, re.MULTILINE) for field, tag in TAGS.items()}
    # Zeros are a placeholder.
    return {field: match[1].strip() if match and match[1].strip("0. ") else None for field, match in found.items()}


def check(lab: Lab) -> None:
    lab.forget()
    for host in (lab.peer, lab.stranger):
        lab.start(f"{host} storescp --debug --disable-host-lookup --accept-all --ignore 11112", "storescp")
    expected: dict[str, dict[str, str | None]] = {PEER[0]: dict.fromkeys(TAGS), STRANGER[0]: dict.fromkeys(TAGS)}
    with lab.recording("campus") as capture:
        for subnet, (name, sender) in enumerate(SENDERS, 40):
            address, path = f"10.{subnet}.0.10", prepare(name, subnet, lab.folder)
            expected[address] = dumped(path)
            run(f"{lab.host(f'room{subnet}', subnet, [address])} {sender} {PEER[0]} 11112 {path}")
            if subnet == 40:
                run(f"{lab.peer} {sender} {STRANGER[0]} 11112 {path}")
    devices = lab.rows("devices")
    for address, fields in expected.items():
        [row] = [row for row in devices if address in row["ips"]]
        assert {field: row[field] for field in TAGS} == fields, f"{address}: {row}, not {fields}"
    details = [lab.ask(f"devices {verb} {row['id']}") for row in devices for verb in ("get", "evidence")]
    answers = json.dumps([details, lab.ask("events list --since -1d")]) + run(f"{PROGRAM} analyze {capture} -o json")
    lab.stop_node()
    for kept in [answers.encode(), *(path.read_bytes() for path in lab.data.rglob("*") if path.is_file())]:
        assert b"CANARY" not in kept and UID.encode() not in kept
    print(f"{len(SENDERS)} senders have the equipment that dcmdump shows, and the archives have none")
