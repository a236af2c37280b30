"""Alerts and dashboards: Prometheus reads them, they ask for metrics that there are, and each alert has a runbook."""

import json
import re
import shutil
import subprocess
import tempfile
import pathlib

import yaml

from charts import FOLDER, ROOT, render

HERE = ROOT / "tests/system/chart"
CHART = "wardmesh-aggregator"
RUNBOOKS = ROOT / "docs/alerts.md"


def rules():
    """The alerts as a cluster of three has them."""
    values = {"metrics": {"prometheusRule": {"enabled": True, "runbooks": "https://example.org/alerts.md"}}}
    return yaml.safe_load(render(CHART, values)["monitoring.yaml"])["spec"]


def panels(dashboard):
    """All panels, those in rows too."""
    for panel in dashboard["panels"]:
        yield panel
        yield from panel.get("panels", [])


def questions(dashboard):
    """A dashboard's expressions, with values in place of Grafana's variables."""
    for panel in panels(dashboard):
        for target in panel.get("targets", []):
            yield target["expr"].replace("$__rate_interval", "5m").replace("$namespace", "n").replace("$job", "j")


def dashboard_faults(name, dashboard):
    if not dashboard.get("uid", "").startswith("wardmesh-") or dashboard.get("id") is not None:
        yield f"{name}: a dashboard is known by a uid of its own, and by no id"
    source = {"type": "prometheus", "uid": "${datasource}"}
    for panel in panels(dashboard):
        if panel["type"] != "row" and panel.get("datasource") != source:
            yield f"{name}: {panel['title']} has a data source of its own"
    ids = [panel["id"] for panel in panels(dashboard)]
    if len(ids) != len(set(ids)):
        yield f"{name}: two panels have one id"


def prometheus_faults(groups, expressions):
    """What promtool says of the alerts, of their tests, and of the dashboards' expressions as recording rules."""
    if not shutil.which("promtool"):
        print("LEFT OUT: no promtool (Debian's package prometheus): alerts were not tested")
        return
    recorded = [{"record": f"dashboard:{at}", "expr": expression} for at, expression in enumerate(expressions)]
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "alerts.yaml").write_text(yaml.safe_dump(groups))
        (folder / "dashboards.yaml").write_text(yaml.safe_dump({"groups": [{"name": "dashboards", "rules": recorded}]}))
        shutil.copy(HERE / "alerts-test.yaml", folder)
        for command in (["check", "rules", "alerts.yaml", "dashboards.yaml"], ["test", "rules", "alerts-test.yaml"]):
            run = subprocess.run(["promtool", *command], cwd=folder, capture_output=True, text=True)
            if run.returncode:
                yield f"promtool {' '.join(command)}: {run.stdout}{run.stderr}"


def faults(_cases):
    groups = rules()
    alerts = {rule["alert"]: rule for group in groups["groups"] for rule in group["rules"]}
    dashboards = {file.name: json.loads(file.read_text()) for file in sorted((FOLDER / CHART / "dashboards").glob("*.json"))}
    expressions = [expression for dashboard in dashboards.values() for expression in questions(dashboard)]
    known = set((HERE / "metrics.txt").read_text().split())
    for expression in [rule["expr"] for rule in alerts.values()] + expressions:
        yield from (f"no node has {name}: {expression}" for name in set(re.findall(r"wardmesh_\w+", expression)) - known)
    headings = set(re.findall(r"^## (Wardmesh\w+)$", RUNBOOKS.read_text(), re.MULTILINE))
    yield from (f"{name}: an alert or a heading in docs/alerts.md is missing" for name in headings ^ alerts.keys())
    tested = set(re.findall(r"""alertname(?:: |=")(\w+)""", (HERE / "alerts-test.yaml").read_text()))
    yield from (f"{name}: no test in alerts-test.yaml" for name in alerts.keys() - tested)
    for name, dashboard in dashboards.items():
        yield from dashboard_faults(name, dashboard)
    yield from prometheus_faults(groups, expressions)
