"""Follows docs/administer/kubernetes.md on a real Kubernetes of five machines: `check.py PACKAGES FOLDER`.

By its words the cluster is installed, enlarged, upgraded, set back, mended and restored. A sensor on one machine hears a
hospital all the while, and questions that are counted: each has to be in the agreed state once, whoever was killed or cut off.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

import guide
from machines import PROGRAMS, Kubernetes, shell, until
from traffic import Mirror

REGISTRY = "registry.example.org"
CHART = "deploy/helm/wardmesh-aggregator/Chart.yaml"


class Reader:
    """Somebody who follows the guide, in a folder with the charts."""

    def __init__(self, kubernetes, packages, folder):
        self.kubernetes, self.folder = kubernetes, folder / "reader"
        shutil.copytree(guide.ROOT / "deploy", self.folder / "deploy")
        path = f"{PROGRAMS}:{packages / 'image-aggregator'}:{os.environ['PATH']}"
        self.environment = {**os.environ, "PATH": path, "KUBECONFIG": str(kubernetes.config), "HOME": str(self.folder)}

    def follow(self, heading, number=0, **words):
        """Runs a block of the guide, which has to succeed."""
        begun = time.monotonic()
        self.run(f"{heading}, block {number + 1}", guide.script(guide.blocks(heading)[number], **words))
        print(f"{time.monotonic() - begun:6.1f} s  {heading}, block {number + 1}", flush=True)

    def run(self, what, script):
        run = subprocess.run(["bash"], input=script, text=True, env=self.environment, cwd=self.folder, timeout=420,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if run.returncode:
            print(run.stdout[-4000:])
            self.look()
            raise SystemExit(f"{what}: exit {run.returncode}")

    def look(self):
        """What somebody looks at who does not get on."""
        for words in (["get", "pods,pvc", "-A", "-o", "wide"], ["get", "events", "-A", "--sort-by=.lastTimestamp"],
                      ["logs", "-n", "wardmesh", "-l", "app.kubernetes.io/instance=wardmesh", "--all-containers", "--tail=5"]):
            print("\n".join(self.kubernetes.asks(*words).splitlines()[-30:]))

    def wm(self, *words, node="wardmesh-0"):
        """What `wm` says, as the guide defines it, for programs."""
        return json.loads(self.kubernetes.kubectl("-n", "wardmesh", "exec", node, "--", "/wardmesh", *words, "-o", "json"))

    def members(self, **which):
        """Names and ids of the members that are so."""
        found = [member for member in self.wm("cluster", "members") if which.items() <= member.items()]
        return {member["name"]: member["id"] for member in found}

    def rollout(self):
        self.kubernetes.kubectl("-n", "wardmesh", "rollout", "status", "statefulset/wardmesh")

    def revision(self):
        history = shell(PROGRAMS / "helm", "history", "wardmesh", "-n", "wardmesh", "-o", "json", env=self.environment)
        return str(json.loads(history)[-1]["revision"])


def images(packages, folder):
    """The images by the project's own Containerfiles, as files; and what holds a pod's network open."""
    podman = ["podman", "--root", folder / "images", "--runroot", folder / "podman", "--storage-driver", "vfs"]
    version = shell(packages / "image-aggregator/wardmesh", "--version").split()[-1]
    shell("tar", "-C", "/bin", "-cf", folder / "busybox", "busybox")
    shell(*podman, "import", "-q", "--change", 'ENTRYPOINT ["/busybox", "sleep", "infinity"]', folder / "busybox",
          "docker.io/library/pause:1")
    tags = {"pause": "docker.io/library/pause:1"}
    for name in ("aggregator", "sensor"):
        tags[name] = f"{REGISTRY}/wardmesh-{name}:{version}"
        file = guide.ROOT / f"deploy/package/{name}.Containerfile"
        shell(*podman, "build", "-q", "-t", tags[name], "-f", file, packages / f"image-{name}")
    for name, tag in tags.items():
        shell(*podman, "save", "-q", "-o", folder / f"{name}.tar", tag)
        yield folder / f"{name}.tar"


def install(reader, machine, folder):
    """A cluster, a sensor on one machine, and what it hears."""
    reader.follow("Install in ten minutes", 0)
    reader.follow("Install in ten minutes", 1)
    forward = subprocess.Popen([PROGRAMS / "kubectl", "-n", "wardmesh", "port-forward", "service/wardmesh-api", "8443"],
                               env=reader.environment, stdout=subprocess.DEVNULL)
    until("the API is forwarded", lambda: subprocess.run(["sh", "-c", "ss -ltn | grep -q :8443"]).returncode == 0)
    reader.follow("Install in ten minutes", 2)
    forward.kill()
    mirror = Mirror(machine)
    reader.follow("Sensors on the cluster's machines")
    until("the sensor listens", lambda: "listening" in reader.kubernetes.asks(
        "-n", "wardmesh-sensors", "logs", "daemonset/wardmesh-sensor", "-c", "sensor"))
    mirror.asking.start()
    mirror.play(folder / "hospital.pcap")
    until("pumps, monitors and scanners are known", lambda: {"patient-monitor", "ct-scanner", "pacs"} <= {
        group["values"]["class"] for group in reader.wm("devices", "count", "--by", "class")})
    return mirror


def scrape(reader):
    """Every metric that alerts and dashboards name is in what the nodes tell."""
    pods = "/api/v1/namespaces/wardmesh/pods"
    told = "\n".join(reader.kubernetes.kubectl("get", "--raw", f"{pods}/{node}:9464/proxy/metrics") for node in reader.members())
    known = re.findall(r"^# TYPE (\S+)", told, re.MULTILINE)
    wanted = (guide.ROOT / "tests/system/chart/metrics.txt").read_text().split()
    # What a counter or histogram is called has an ending (OpenMetrics 1.0).
    if missing := [name for name in wanted if not {name, name.rpartition("_")[0]} & set(known)]:
        raise SystemExit(f"no node tells {missing}")


def fail(reader, machines):
    """The leader's pod is killed, and a machine is cut off: the others serve, and both come back."""
    (leader, identity), = reader.members(role="leader").items()
    reader.kubernetes.kubectl("-n", "wardmesh", "delete", "pod", leader, "--grace-period=0", "--force")
    reader.rollout()
    if reader.members(name=leader) != {leader: identity}:
        raise SystemExit(f"{leader} is another node than before: {reader.members()}")
    (leader, _), = reader.members(role="leader").items()
    host = reader.kubernetes.kubectl("-n", "wardmesh", "get", "pod", leader, "-o", "jsonpath={.spec.nodeName}")
    other = next(name for name in ("wardmesh-1", "wardmesh-2") if name != leader)
    machines[host].cut()
    until(f"another leads than {leader}, which is cut off", lambda: leader not in {
        member["name"] for member in reader.wm("cluster", "members", node=other) if member["role"] == "leader"})
    machines[host].join()
    until("all are heard", lambda: all(member["lag"] is not None for member in reader.wm("cluster", "members")))


def upgrade_with_a_pod_down(reader):
    """Pod 0 cannot start. The upgrade restarts no other, and goes through once that pod is back."""
    kubectl = reader.kubernetes.kubectl
    host = kubectl("-n", "wardmesh", "get", "pod", "wardmesh-0", "-o", "jsonpath={.spec.nodeName}")
    kubectl("cordon", host)
    kubectl("-n", "wardmesh", "delete", "pod", "wardmesh-0")
    until("two nodes are ready", lambda: reader.kubernetes.asks(
        "-n", "wardmesh", "get", "statefulset", "wardmesh", "-o", "jsonpath={.status.readyReplicas}") == "2")
    upgrade = ("helm upgrade wardmesh deploy/helm/wardmesh-aggregator -n wardmesh --reset-then-reuse-values --wait "
               "--set podAnnotations.reason=trial")
    before = reader.revision()
    reader.run("the refused upgrade", f"{upgrade} 2>&1 | grep repairRevision")
    if reader.revision() != before:
        raise SystemExit("an upgrade began while pod 0 was down")
    reader.wm("sites", "add", "written-with-two", node="wardmesh-1")
    kubectl("uncordon", host)
    reader.rollout()
    reader.run("the upgrade", upgrade)


def change(reader, machines):
    """Five nodes and three again; the next version and back; another volume, and larger ones."""
    reader.follow("Grow and shrink", 0)
    reader.rollout()
    until("five nodes vote", lambda: len(reader.members(voter=True)) == 5)
    reader.follow("Grow and shrink", 1)
    if len(reader.members()) != 3:
        raise SystemExit(f"members are left of pods that went: {reader.members()}")
    before, chart = reader.revision(), reader.folder / CHART
    version = re.search(r'(?m)^appVersion: "?([^"\n]+)', chart.read_text())[1]
    chart.write_text(re.sub(r"(?m)^(version|appVersion): .*$", r"\1: 99.0.0", chart.read_text()))
    for machine in machines.values():
        machine.tag(f"{REGISTRY}/wardmesh-aggregator:{version}", f"{REGISTRY}/wardmesh-aggregator:99.0.0")
    reader.follow("Upgrade")
    reader.follow("Roll back", REVISION=before)
    reader.follow("A volume is lost", 0)
    reader.follow("A volume is lost", 1, ID=str(reader.members()["wardmesh-1"]))
    reader.follow("Change the size of volumes")
    reader.rollout()


def count(reader, mirror):
    """Each question that was asked is in the agreed state, once."""
    asked = mirror.end()
    if len(asked) < 1000:
        raise SystemExit(f"only {len(asked)} questions were asked")

    def heard():
        events = reader.wm("events", "list", "--since=-1h", "--limit=1000000")
        return sorted(event["attributes"]["dns.query"] for event in events if "dns.query" in event["attributes"])
    until(f"{len(asked)} questions have arrived", lambda: asked <= set(heard()))
    if len([name for name in heard() if name in asked]) != len(asked):
        raise SystemExit("some questions are there more than once")


def restore(reader):
    """A backup is made, all volumes are lost, and the sensor goes on with what was restored."""
    kubernetes, known = reader.kubernetes, len(reader.wm("list", "devices"))
    reader.run("backup", "kubectl -n wardmesh create job now --from=cronjob/wardmesh-backup-monday "
               "&& kubectl -n wardmesh wait --for=condition=complete job/now --timeout=120s")
    reader.follow("Restore", 0)
    kubernetes.kubectl("apply", "-f", "-", input=guide.blocks("Restore", "yaml")[0])
    until("the backup is on a new volume", lambda: kubernetes.asks(
        "-n", "wardmesh", "get", "pod", "restore", "-o", "jsonpath={.status.phase}") == "Succeeded")
    reader.follow("Restore", 1)
    reader.rollout()
    until("the sensor is heard again", lambda: any(event["kind"] for event in reader.wm("events", "list", "--since=-1h")))
    if len(reader.wm("list", "devices")) < known:
        raise SystemExit("devices are missing after the backup was restored")
    rules = {row["values"]["rule"][0] for row in reader.wm("list", "findings", "--filter", "*", "--columns", "rule")}
    if raised := {rule for rule in rules if rule.startswith(("sensor-", "node-", "clock-"))}:
        raise SystemExit(f"raised without a reason: {raised}")


def begin(pause, folder):
    """A Kubernetes that runs a pod."""
    kubernetes = Kubernetes(folder)
    kubernetes.add(*(f"ward-{number}" for number in range(7, 12)))
    for machine in kubernetes.machines.values():
        machine.take(pause)
    until("pods are let in", lambda: kubernetes.asks("get", "serviceaccount", "default"))
    kubernetes.kubectl("run", "trial", "--image=pause:1", "--image-pull-policy=Never")
    until("a pod runs", lambda: kubernetes.asks("get", "pod", "trial", "-o", "jsonpath={.status.phase}") == "Running")
    return kubernetes


def main(packages, folder):
    pause, *archives = images(packages, folder)
    try:
        kubernetes = begin(pause, folder)
    except (SystemExit, OSError, subprocess.SubprocessError) as cause:
        print(f"LEFT OUT: this machine runs no Kubernetes, whatever is on it: {cause}")
        return
    for archive in archives:
        for machine in kubernetes.machines.values():
            machine.take(archive)
    reader = Reader(kubernetes, packages, folder)
    mirror = install(reader, kubernetes.machines["ward-7"], folder)
    scrape(reader)
    fail(reader, kubernetes.machines)
    upgrade_with_a_pod_down(reader)
    change(reader, kubernetes.machines)
    count(reader, mirror)
    restore(reader)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2]))
