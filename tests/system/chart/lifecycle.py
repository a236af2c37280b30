"""A release from its installation to its end, by Helm against the fake API of cluster.py."""

import shutil
import tempfile
import pathlib

import helm_python as helm
import yaml

from charts import FOLDER, Case
from cluster import Cluster

AGGREGATOR, SENSOR = FOLDER / "wardmesh-aggregator", FOLDER / "wardmesh-sensor"


def next_version(folder):
    """The aggregator's chart as a later release has it."""
    chart = pathlib.Path(shutil.copytree(AGGREGATOR, folder / "wardmesh-aggregator"))
    metadata = yaml.safe_load((chart / "Chart.yaml").read_text())
    (chart / "Chart.yaml").write_text(yaml.safe_dump(metadata | {"version": "99.0.0", "appVersion": "99.0.0"}))
    return chart


def refusal(action, *arguments, **options):
    """What an action is refused with; nothing where it passes."""
    try:
        action(*arguments, **options)
        return ""
    except helm.HelmError as fault:
        return str(fault)


def replicas(cluster):
    return cluster.objects["StatefulSet", "wardmesh"]["spec"]["replicas"]


def founders(cluster):
    return [name for name in cluster.names("Job") if "backup" not in name]


def connect(cluster):
    return helm.Config(kube_apiserver=cluster.address, storage_driver="memory", namespace="wardmesh", qps=1000,
                       burst_limit=1000)


def grows_and_shrinks(later):
    """Three nodes, five of the next version, three again."""
    with Cluster("restricted") as cluster, connect(cluster) as api:
        # Nodes are ready only once a Job has founded the cluster: waiting for them first would never end.
        api.install(AGGREGATOR, "wardmesh", {}, wait="watcher", timeout=60)
        first = founders(cluster)
        api.upgrade(later, "wardmesh", {"replicaCount": 5}, wait="watcher", timeout=60)
        if len(first) != 1 or len(founders(cluster)) != 1 or founders(cluster) == first:
            yield f"new nodes are taken in by no Job of their own: {first}, {cluster.names('Job')}"
        cluster.failing = {"wardmesh-prune"}
        if "prune" not in refusal(api.upgrade, later, "wardmesh", {"replicaCount": 3}, timeout=20) or replicas(cluster) != 5:
            yield "the cluster refuses to remove members, and their pods go all the same"
        cluster.failing, before = set(), len(cluster.log)
        api.upgrade(later, "wardmesh", {"replicaCount": 3}, timeout=60)
        steps = cluster.log[before:]
        if steps.index("create Job wardmesh-prune") > steps.index("change StatefulSet wardmesh"):
            yield f"pods go before they are removed as members: {steps}"
        before = len(cluster.log)
        api.upgrade(later, "wardmesh", {"replicaCount": 3, "partition": 1}, timeout=60)
        if any("prune" in step for step in cluster.log[before:]):
            yield "an upgrade that removes nobody depends on the cluster"


def goes_back_and_ends(later):
    """All that can be switched on: the next version, back, another volume, gone."""
    values = Case(AGGREGATOR / "ci/everything-values.yaml").values
    with Cluster("restricted") as cluster, connect(cluster) as api:
        api.install(AGGREGATOR, "wardmesh", values, timeout=60)
        api.upgrade(later, "wardmesh", values, timeout=60)
        api.rollback("wardmesh", version=1, timeout=60)
        larger = values | {"persistence": {"size": "300Gi"}}
        if "immutable" not in refusal(api.upgrade, AGGREGATOR, "wardmesh", larger, timeout=60):
            yield "the fake API lets the volumes' size change: it is no test"
        # As docs/administer/kubernetes.md says: kubectl delete statefulset --cascade=orphan.
        del cluster.objects["StatefulSet", "wardmesh"]
        api.upgrade(AGGREGATOR, "wardmesh", larger, timeout=60)
        api.uninstall("wardmesh", timeout=60)
        left = [name for _, name in cluster.objects]
        if left != ["wardmesh-backup"]:
            yield f"uninstalled, there is still {left}"


def keeps_its_quorum(later):
    """Pod 0 is down. Only an upgrade that is named as the repair restarts another."""
    with Cluster("restricted") as cluster, connect(cluster) as api:
        api.install(AGGREGATOR, "wardmesh", {}, timeout=60)
        cluster.failing, before = {"wardmesh-0"}, len(cluster.log)
        if "repairRevision=2" not in refusal(api.upgrade, later, "wardmesh", {}, timeout=20) or cluster.log[before:]:
            yield "an upgrade restarts pods while pod 0 is down"
        api.upgrade(later, "wardmesh", {"repairRevision": 2}, timeout=60)
        if "repairRevision=3" not in refusal(api.upgrade, AGGREGATOR, "wardmesh", {"repairRevision": 2}, timeout=20):
            yield "a reused value makes a later upgrade a repair"
        cluster.failing = {"wardmesh-2"}
        cluster.objects["Pod", "wardmesh-2"] = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "wardmesh-2"}}
        if refused := refusal(api.upgrade, AGGREGATOR, "wardmesh", {}, timeout=60):
            yield f"a failed canary cannot be replaced: {refused}"


def sensors_need_a_namespace_that_lets_them():
    with Cluster("restricted") as cluster, connect(cluster) as api:
        if "hostNetwork" not in refusal(api.install, SENSOR, "wardmesh", {}, timeout=20):
            yield "a restricted namespace takes sensors: the fake API is no test"
    with Cluster("privileged") as cluster, connect(cluster) as api:
        api.install(SENSOR, "wardmesh", {}, timeout=60)
        api.upgrade(SENSOR, "wardmesh", {"interfaces": ["eth2"]}, timeout=60)
        api.uninstall("wardmesh", timeout=60)
        yield from (f"uninstalled, there is still {name}" for _, name in cluster.objects)


def faults():
    with tempfile.TemporaryDirectory() as folder:
        later = next_version(pathlib.Path(folder))
        yield from grows_and_shrinks(later)
        yield from goes_back_and_ends(later)
        yield from keeps_its_quorum(later)
    yield from sensors_need_a_namespace_that_lets_them()
