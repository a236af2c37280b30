"""Everything that is checked of the charts without a cluster, one line a check. `--write` first writes what is derived:
the golden files and the tables of values."""

import difflib
import json
import sys
import time

import helm_python as helm
import jsonschema
import kubernetes_validate

import alerts
import binary
import documents
import lifecycle
import readme
from charts import CHARTS, FOLDER, ROOT, cases, loaded, render
from refusals import REFUSALS
from rules import RULES

VERSIONS = ("1.27", "1.31", "1.34")
GOLDEN = ROOT / "tests/system/chart/golden"
WRITE = "--write" in sys.argv[1:]


def lint():
    """`helm lint --strict` has nothing to say but that an icon would be nice."""
    for case in CASES:
        report = helm.lint(FOLDER / case.chart, case.values, strict=True, kube_version="v1.34.0", namespace="wardmesh")
        messages = [it["error"] for it in report["messages"] if it["error"] != "icon is recommended"]
        yield from (f"{case}: {message}" for message in messages + report["errors"])


def schemas():
    """The objects are valid for three versions of Kubernetes, unknown fields refused."""
    custom = json.loads((ROOT / "tests/system/chart/custom.json").read_text())
    for case in CASES:
        for thing in case.objects:
            name = f"{case}: {thing['kind']} {thing['metadata']['name']}"
            try:
                if thing["kind"] in custom:
                    jsonschema.validate(thing["spec"], custom[thing["kind"]])
                    continue
                for version in VERSIONS:
                    kubernetes_validate.validate(thing, version, strict=True)
            except (jsonschema.ValidationError, kubernetes_validate.ValidationError) as fault:
                yield f"{name}: {'.'.join(map(str, fault.path))}: {fault.message}"


def goldens():
    """What is rendered is what was reviewed; of other values than the default ones, the files that they change.
    Dashboards are left out: they are copies of the chart's files."""
    known = set(GOLDEN.glob("*/*.yaml"))
    defaults = {case.chart: case.texts for case in CASES if case.name == "default"}
    for case in CASES:
        same = defaults[case.chart].items() if case.name != "default" else ()
        texts = [f"# {path}\n{text.strip()}\n" for path, text in case.texts.items()
                 if path != "dashboards.yaml" and (path, text) not in same]
        file, text = GOLDEN / case.chart / f"{case.name}.yaml", "\n".join(texts)
        known.discard(file)
        if WRITE:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        golden = file.read_text() if file.exists() else ""
        differences = difflib.unified_diff(golden.splitlines(), text.splitlines(), "golden", "rendered", lineterm="", n=1)
        if lines := list(differences)[:40]:
            yield f"{case}: `tests/system/chart/run --write` takes this over\n" + "\n".join(lines)
    yield from (f"{file.relative_to(ROOT)}: no values belong to it" for file in known)


def invariants():
    """The rules of rules.py; and rendering twice gives the same."""
    for case in CASES:
        for rule in RULES:
            yield from (f"{case}: {rule.__name__}: {fault}" for fault in rule(case))
        if render(case.chart, case.values) != case.texts | {"NOTES.txt": case.notes}:
            yield f"{case}: rendered twice, it differs"


def refusals():
    """Wrong values are refused, in words that name them."""
    for chart, values, words in REFUSALS:
        try:
            render(chart, values)
            yield f"{chart} takes {values}"
        except helm.HelmError as refusal:
            if words not in str(refusal):
                yield f"{chart}, {values}: no {words!r} in {refusal}"


def files():
    """The schema knows each value, both charts write TOML alike, and their version is the workspace's."""
    for chart in CHARTS:
        known, values = loaded(chart).schema["properties"].keys(), loaded(chart).values.keys()
        yield from (f"{chart}: {key} is not in both schema and values" for key in known ^ values)
        if f'version = "{loaded(chart).metadata["appVersion"]}"' not in (ROOT / "Cargo.toml").read_text():
            yield f"{chart}: appVersion is not the workspace's version"
    if len({(FOLDER / chart / "templates/_toml.tpl").read_text() for chart in CHARTS}) != 1:
        yield "templates/_toml.tpl differs between the charts"


CASES = cases()
CHECKS = {
    "files": files,
    "lint": lint,
    "schemas": schemas,
    "goldens": goldens,
    "invariants": invariants,
    "refusals": refusals,
    "table of values": lambda: readme.faults(WRITE),
    "guide": documents.faults,
    "alerts": lambda: alerts.faults(CASES),
    "binaries": lambda: binary.faults(CASES),
    "lifecycle": lifecycle.faults,
}

FAILED = 0
for name, check in CHECKS.items():
    began = time.monotonic()
    found = list(check())
    FAILED += bool(found)
    print(f"{name:16}{'FAILED' if found else 'ok':8}{time.monotonic() - began:5.1f} s", *found, sep="\n  ", flush=True)
print(f"{len(CASES)} sets of values, {len(CHECKS) - FAILED} checks passed, {FAILED} failed")
sys.exit(1 if FAILED else 0)
