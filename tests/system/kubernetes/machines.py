"""A real Kubernetes on this machine: its control plane, and machines with a kubelet, containerd and kube-proxy each.

Each machine is a network namespace on one wire. Everything lies in a folder and runs in the namespaces that `run` makes,
so that nothing outlives it. What a cloud would add is made by hand: volumes are folders, and no NetworkPolicy is enforced.
"""

import json
import os
import pathlib
import secrets
import subprocess
import time

PROGRAMS = pathlib.Path(os.environ["PROGRAMS"])
WIRE, PODS, CONTROL = "10.92.0", "10.91", "10.92.0.254"
# Volumes on each machine, and what they claim to hold.
VOLUMES, CAPACITY = 4, "200Gi"
PATIENCE = 120


def shell(*words, **more):
    """Runs a program that has to succeed, and gives what it prints."""
    run = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=PATIENCE * 3, **more)
    if run.returncode:
        raise SystemExit(f"{' '.join(map(str, words))[:300]}\n{run.stdout[-3000:]}\n{run.stderr[-3000:]}")
    return run.stdout.strip()


def until(what, holds):
    """Waits until something holds, and says how long that took."""
    begun = time.monotonic()
    while not holds():
        if time.monotonic() - begun > PATIENCE:
            raise SystemExit(f"{what}: not within {PATIENCE} s")
        time.sleep(0.3)
    print(f"{time.monotonic() - begun:6.1f} s  {what}", flush=True)


class Kubernetes:
    """The control plane, and the programs that were started."""

    def __init__(self, folder):
        self.folder, self.machines = folder, {}
        self.config = folder / "kubeconfig"
        token = secrets.token_hex(16)
        (folder / "tokens").write_text(f"{token},admin,admin,system:masters\n")
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "here",
            "clusters": [{"name": "here", "cluster": {"server": f"https://{CONTROL}:6443", "insecure-skip-tls-verify": True}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "here", "context": {"cluster": "here", "user": "admin"}}]}))
        shell("ip", "link", "set", "lo", "up")
        shell("ip", "link", "add", "wire", "type", "bridge")
        shell("ip", "address", "add", f"{CONTROL}/24", "dev", "wire")
        shell("ip", "link", "set", "wire", "up")
        shell("openssl", "genrsa", "-out", folder / "accounts.key", "2048")
        self.control()

    def start(self, name, *words, within=()):
        """Starts a program that goes on; what it says is in a file of its name."""
        log = open(self.folder / f"{name}.log", "ab")
        subprocess.Popen([str(word) for word in (*within, *words)], stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def control(self):
        folder, config = self.folder, ("--kubeconfig", self.config)
        self.start("etcd", PROGRAMS / "etcd", "--data-dir", folder / "etcd", "--unsafe-no-fsync")
        self.start("kube-apiserver", PROGRAMS / "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
                   "--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC", "--allow-privileged",
                   f"--advertise-address={CONTROL}", "--kubelet-preferred-address-types=InternalIP",
                   "--token-auth-file", folder / "tokens", "--cert-dir", folder / "apiserver",
                   "--service-account-issuer=https://here", "--service-account-key-file", folder / "accounts.key",
                   "--service-account-signing-key-file", folder / "accounts.key")
        self.start("kube-controller-manager", PROGRAMS / "kube-controller-manager", *config, "--leader-elect=false",
                   "--service-account-private-key-file", folder / "accounts.key", "--cert-dir", folder / "controllers")
        self.start("kube-scheduler", PROGRAMS / "kube-scheduler", *config, "--leader-elect=false",
                   "--cert-dir", folder / "scheduler")
        names = folder / "Corefile"
        names.write_text(f".:53 {{\n  bind {CONTROL}\n  kubernetes cluster.local {{\n    kubeconfig {self.config} here\n  }}\n}}\n")
        self.start("coredns", PROGRAMS / "coredns", "-conf", names)
        until("the API answers", lambda: self.asks("get", "--raw", "/readyz") == "ok")

    def kubectl(self, *words, **more):
        return shell(PROGRAMS / "kubectl", "--kubeconfig", self.config, *words, **more)

    def asks(self, *words):
        """What `kubectl` says, or nothing where it fails."""
        try:
            return self.kubectl(*words)
        except SystemExit:
            return ""

    def apply(self, *things):
        """Makes objects."""
        self.kubectl("apply", "-f", "-", input="\n---\n".join(map(json.dumps, things)))

    def add(self, *names):
        """Machines of these names, ready to run pods, with volumes."""
        for name in names:
            self.machines[name] = Machine(self, name, len(self.machines) + 1)
        for machine in self.machines.values():
            for other in self.machines.values():
                if other is not machine:
                    shell(*machine.within, "ip", "route", "replace", other.pods, "via", other.address)
            shell("ip", "route", "replace", machine.pods, "via", machine.address)
        self.apply({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
                    "metadata": {"name": "folders", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
                    "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": True})
        self.apply(*(volume for name in names for volume in self.machines[name].volumes()))
        until(f"{len(names)} machines are ready", lambda: self.asks("get", "nodes", "--no-headers").count(" Ready ") >= len(self.machines))


class Machine:
    """One machine: its own network, container runtime, kubelet and proxy."""

    def __init__(self, kubernetes, name, number):
        self.kubernetes, self.name, self.number = kubernetes, name, number
        self.folder = kubernetes.folder / name
        self.address, self.pods = f"{WIRE}.{number}", f"{PODS}.{number}.0/24"
        # Not `ip netns exec`, which hides the control groups.
        self.within = ("nsenter", f"--net=/run/netns/{name}")
        self.socket = self.folder / "containerd.sock"
        (self.folder / "cni").mkdir(parents=True)
        self.network()
        self.runtime()
        self.kubelet()

    def network(self):
        name, port = self.name, f"port{self.number}"
        shell("ip", "netns", "add", name)
        shell("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", name)
        shell("ip", "link", "set", port, "master", "wire", "up")
        for words in (f"address add {self.address}/24 dev eth0", "link set lo up", "link set eth0 up",
                      f"route add default via {CONTROL}"):
            shell(*self.within, "ip", *words.split())
        shell(*self.within, "sysctl", "-qw", "net.ipv4.ip_forward=1")

    def runtime(self):
        (self.folder / "cni/pods.conflist").write_text(json.dumps({
            "cniVersion": "0.4.0", "name": f"pods{self.number}", "plugins": [{
                "type": "ptp", "ipam": {"type": "host-local", "dataDir": str(self.folder / "addresses"),
                                        "ranges": [[{"subnet": self.pods}]], "routes": [{"dst": "0.0.0.0/0"}]}}]}))
        config = self.folder / "containerd.toml"
        config.write_text(f"""
version = 2
root = "{self.folder}/containerd"
state = "{self.folder}/run"
[grpc]
address = "{self.socket}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:1"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "{PROGRAMS.parent}/lib/cni"
conf_dir = "{self.folder}/cni"
""")
        self.start("containerd", "containerd", "--config", config)

    def kubelet(self):
        root = f"/wardmesh/{self.name}"
        groups = pathlib.Path("/sys/fs/cgroup")
        # Version 2 has one tree for all controllers.
        for tree in [groups] if (groups / "cgroup.controllers").exists() else groups.iterdir():
            (tree / root[1:]).mkdir(parents=True, exist_ok=True)
        config = self.folder / "kubelet.json"
        config.write_text(json.dumps({
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"}, "cgroupDriver": "cgroupfs", "cgroupRoot": root, "failSwapOn": False,
            "failCgroupV1": False, "clusterDNS": [CONTROL], "clusterDomain": "cluster.local",
            "containerRuntimeEndpoint": f"unix://{self.socket}", "podLogsDir": str(self.folder / "pods"),
            "localStorageCapacityIsolation": False, "evictionHard": {"memory.available": "100Mi"}}))
        known = ("--kubeconfig", self.kubernetes.config, "--hostname-override", self.name)
        self.start("kubelet", PROGRAMS / "kubelet", "--config", config, *known, "--root-dir", self.folder / "kubelet",
                   "--cert-dir", self.folder / "certificates", "--node-ip", self.address)
        self.start("kube-proxy", PROGRAMS / "kube-proxy", *known, "--conntrack-max-per-core=0",
                   "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")

    def start(self, name, *words):
        self.kubernetes.start(f"{self.name}-{name}", *words, within=self.within)

    def take(self, archive):
        """Has an image from a file, as if a registry had given it."""
        shell("ctr", "-a", self.socket, "-n", "k8s.io", "images", "import", archive)

    def tag(self, old, new):
        """Has an image under another name as well."""
        shell("ctr", "-a", self.socket, "-n", "k8s.io", "images", "tag", old, new)

    def cut(self):
        """Nothing comes or goes any more."""
        shell("ip", "link", "set", f"port{self.number}", "down")

    def join(self):
        shell("ip", "link", "set", f"port{self.number}", "up")

    def volumes(self):
        for number in range(VOLUMES):
            folder = self.folder / f"volume{number}"
            folder.mkdir()
            term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [self.name]}]}
            yield {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"{self.name}-{number}"},
                   "spec": {"capacity": {"storage": CAPACITY}, "accessModes": ["ReadWriteOnce"], "storageClassName": "folders",
                            "persistentVolumeReclaimPolicy": "Retain", "local": {"path": str(folder)},
                            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}}
