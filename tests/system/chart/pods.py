"""What Kubernetes' pod security standard `restricted` refuses of a pod, and where objects have pods."""


def pods(thing):
    """The pod's template of an object, as (metadata, spec); none where it has none."""
    spec = thing.get("spec") or {}
    if thing["kind"] == "CronJob":
        spec = spec["jobTemplate"]["spec"]
    if thing["kind"] == "Pod":
        return [(thing["metadata"], spec)]
    if thing["kind"] in ("CronJob", "DaemonSet", "Job", "StatefulSet"):
        return [(spec["template"]["metadata"], spec["template"]["spec"])]
    return []


def containers(pod):
    """All containers of a pod, those that run first too."""
    return pod.get("initContainers", []) + pod["containers"]


# Kinds of volumes that the standard admits.
VOLUMES = {"configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "persistentVolumeClaim", "projected", "secret"}


def violations(thing):
    """Violations of `restricted` (https://kubernetes.io/docs/concepts/security/pod-security-standards), one text each."""
    return [fault for _, pod in pods(thing) for fault in faults_of(pod)]


def faults_of(pod):
    for field in ("hostNetwork", "hostPID", "hostIPC"):
        if pod.get(field):
            yield field
    for volume in pod.get("volumes", []):
        for kind in volume.keys() - VOLUMES - {"name"}:
            yield f"volume {volume['name']} is a {kind}"
    general = pod.get("securityContext", {})
    for container in containers(pod):
        own = container.get("securityContext", {})
        context, name = general | own, container["name"]
        if not context.get("runAsNonRoot"):
            yield f"{name}: runAsNonRoot is not set"
        if context.get("runAsUser") == 0:
            yield f"{name}: runs as root"
        if context.get("seccompProfile", {}).get("type") not in ("RuntimeDefault", "Localhost"):
            yield f"{name}: no seccompProfile"
        if own.get("privileged") or own.get("allowPrivilegeEscalation") is not False:
            yield f"{name}: allowPrivilegeEscalation is not false"
        capabilities = own.get("capabilities", {})
        if "ALL" not in capabilities.get("drop", []):
            yield f"{name}: capabilities are not dropped"
        for added in set(capabilities.get("add", [])) - {"NET_BIND_SERVICE"}:
            yield f"{name}: adds {added}"
        if any(port.get("hostPort") for port in container.get("ports", [])):
            yield f"{name}: hostPort"
