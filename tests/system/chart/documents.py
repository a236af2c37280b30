"""docs/administer/kubernetes.md, as far as a machine can follow it: its values fit the chart, its objects are valid, its flags exist."""

import re
import textwrap

import helm_python as helm
import kubernetes_validate
import yaml

from charts import CHARTS, ROOT, loaded, render
from pods import violations

GUIDE = ROOT / "docs/administer/kubernetes.md"


def has(values, path):
    """Whether a chart has the value that a flag sets; what is below a map of its own choice is free."""
    for part in path.split("."):
        if values == {}:
            return True
        if not isinstance(values, dict) or part not in values:
            return False
        values = values[part]
    return True


def faults():
    text = GUIDE.read_text()
    for block in re.findall(r"^ *```yaml\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL):
        for thing in yaml.safe_load_all(textwrap.dedent(block)):
            if "apiVersion" not in thing:
                try:
                    render("wardmesh-aggregator", thing)
                except helm.HelmError as refusal:
                    yield f"the values {thing}: {refusal}"
                continue
            try:
                kubernetes_validate.validate(thing, "1.34", strict=True)
            except kubernetes_validate.ValidationError as fault:
                yield f"{thing['kind']}: {fault.message}"
            yield from (f"{thing['kind']}: {fault}" for fault in violations(thing))
    for flag in re.findall(r"--set(?:-file)? '?([\w.=,\[\]{}/-]+)", text):
        for path in re.findall(r"(?:^|,)([\w.]+)=", flag):
            if not any(has(loaded(chart).values, path) for chart in CHARTS):
                yield f"--set {path}: no chart has it"
