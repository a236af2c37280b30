"""What must hold of all that a chart renders, whatever its values: a function each, which yields its faults."""

import re
import tomllib

from charts import ROOT
from pods import containers, faults_of, pods

# What a sensor's pod needs beyond the standard `restricted`, and nothing else.
SENSOR_NEEDS = {"hostNetwork", "volume data is a hostPath", "adds NET_RAW", "runAsNonRoot is not set", "runs as root"}

# Secrets that the operator makes, by `wardmesh certs kubernetes` or by hand, unless a Certificate does.
GIVEN = re.compile(r".*-(ingest-ca|raft-ca|api-tls|admin|token)|registry|site-proxy|wardmesh-example-org")


def tcp_ingest(case):
    """The port that `ingest.tcp` exposes. The container serves it without declaring it."""
    return {(4433, "TCP")} if case.all_values.get("ingest", {}).get("tcp") else set()


def names_are_unique_and_short(case):
    seen = set()
    for thing in case.objects:
        key = thing["kind"], thing["metadata"]["name"]
        # A CronJob's Jobs add 11 characters to its name, a StatefulSet's revisions 11.
        if key in seen or len(key[1]) > (52 if key[0] in ("CronJob", "StatefulSet") else 63):
            yield f"{key}: twice, or too long"
        seen.add(key)


def pods_keep_the_standard(case):
    for thing in case.objects:
        for _, pod in pods(thing):
            faults = set(faults_of(pod))
            if case.chart == "wardmesh-sensor":
                faults = {it for it in faults if it.partition(": ")[2] not in SENSOR_NEEDS and it not in SENSOR_NEEDS}
                extra = {f"volume {it['name']} is a hostPath" for it in case.all_values["extraVolumes"]}
                faults -= extra
            yield from (f"{thing['kind']}: {fault}" for fault in sorted(faults))


def containers_are_bounded_and_pinned(case):
    for thing in case.objects:
        for _, pod in pods(thing):
            for container in containers(pod):
                if not re.search(r":[0-9][^/]*$|@sha256:[0-9a-f]{64}$", container["image"]):
                    yield f"{container['name']}: the image {container['image']} is of no version"
                if "memory" not in container["resources"].get("limits", {}):
                    yield f"{container['name']}: no limit of memory"
                if not container["securityContext"].get("readOnlyRootFilesystem"):
                    yield f"{container['name']}: writes to its image"


def references_resolve(case):
    names = {(thing["kind"], thing["metadata"]["name"]) for thing in case.objects}
    made = {thing["spec"]["secretName"] for thing in case.kind("Certificate")}
    given = {value for value in map(str, (case.all_values.get("tls") or {}).values())} | {
        case.all_values.get("adminSecret"), case.all_values.get("tokenSecret"), case.all_values.get("jobSecret"),
        case.all_values.get("signIn", {}).get("accountKeySecret"),
        case.all_values.get("signIn", {}).get("oidc", {}).get("existingSecret"),
        case.all_values.get("history", {}).get("clickhouse", {}).get("existingSecret"),
        case.all_values.get("sinks", {}).get("existingSecret")}
    for thing in case.objects:
        for _, pod in pods(thing):
            volumes = {volume["name"]: volume for volume in pod.get("volumes", [])}
            volumes |= {it["metadata"]["name"]: it for it in thing["spec"].get("volumeClaimTemplates", [])}
            mounts = [mount for container in containers(pod) for mount in container.get("volumeMounts", [])]
            yield from (f"{mount['name']} is mounted and no volume" for mount in mounts if mount["name"] not in volumes)
            # A file that is mounted by itself does not follow its Secret.
            yield from (f"{mount['name']}: subPath" for mount in mounts if "subPath" in mount)
            yield from (f"{name} is a volume that nobody mounts" for name in volumes.keys() - {it["name"] for it in mounts})
            for volume in volumes.values():
                claim = volume.get("persistentVolumeClaim", {}).get("claimName")
                if claim and ("PersistentVolumeClaim", claim) not in names:
                    yield f"there is no claim {claim}"
                config = volume.get("configMap", {}).get("name")
                if config and ("ConfigMap", config) not in names:
                    yield f"there is no ConfigMap {config}"
                for secret in secrets(volume):
                    if secret not in made | given and not GIVEN.fullmatch(secret):
                        yield f"nobody makes the Secret {secret}"


def secrets(volume):
    """Names of the Secrets that a volume shows."""
    if "secret" in volume:
        yield volume["secret"]["secretName"]
    for source in volume.get("projected", {}).get("sources", []):
        yield source["secret"]["name"]


def services_lead_to_ports(case):
    workloads = [pod for thing in case.kind("StatefulSet", "DaemonSet") for pod in pods(thing)]
    for service in case.kind("Service"):
        selector = dict(service["spec"]["selector"])
        selector.pop("statefulset.kubernetes.io/pod-name", None)
        chosen = [pod for metadata, pod in workloads if selector.items() <= metadata["labels"].items()]
        others = [thing for thing in case.kind("Job", "CronJob", "Pod") for metadata, _ in pods(thing)
                  if selector.items() <= metadata["labels"].items()]
        name = service["metadata"]["name"]
        if len(chosen) != 1 or others:
            yield f"{name} selects {len(chosen)} workloads and {len(others)} jobs"
            continue
        ports = {(port["name"], port["protocol"]) for port in chosen[0]["containers"][0]["ports"]}
        wanted = {(port["targetPort"], port["protocol"]) for port in service["spec"]["ports"]}
        yield from (f"{name}: no container has the port {port}" for port in wanted - ports - tcp_ingest(case))
        if "-ingest" in name and not tcp_ingest(case) <= wanted:
            yield f"{name}: ingest.tcp exposes no TCP port"
        wanted -= tcp_ingest(case)
        if service["spec"].get("type") == "LoadBalancer" and len({protocol for _, protocol in wanted}) > 1:
            yield f"{name}: UDP and TCP on one load balancer"
    services = {(service["metadata"]["name"], port["name"]) for service in case.kind("Service")
                for port in service["spec"]["ports"]}
    for ingress in case.kind("Ingress"):
        backend = ingress["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]
        if (backend["name"], backend["port"]["name"]) not in services:
            yield f"the Ingress leads to {backend}"
    for monitor in case.kind("ServiceMonitor"):
        wanted = monitor["spec"]["selector"]["matchLabels"].items()
        found = [service for service in case.kind("Service") if wanted <= service["metadata"]["labels"].items()
                 and any(port["name"] == "metrics" for port in service["spec"]["ports"])]
        if len(found) != 1:
            yield f"the ServiceMonitor finds {len(found)} Services with metrics"


def ports_and_probes_are_the_binarys(case):
    routes = set(re.findall(r'GET "(/[a-z]+)"', (ROOT / "aggregator/api/src/routes/system/probes.rs").read_text()))
    config = tomllib.loads(case.config())
    for thing in case.kind("StatefulSet"):
        container = thing["spec"]["template"]["spec"]["containers"][0]
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        listens = {name: int(config[section]["listen"].rpartition(":")[2])
                   for name, section in {"ingest": "ingest", "raft": "raft", "api": "http", "metrics": "metrics"}.items()}
        if ports != listens:
            yield f"the container has {ports}, the node listens at {listens}"
        for probe, path in {"startupProbe": "/startupz", "livenessProbe": "/livez", "readinessProbe": "/readyz"}.items():
            if container[probe]["httpGet"] != {"path": path, "port": "metrics"} or path not in routes:
                yield f"{probe}: {container[probe]['httpGet']}, but the binary has {sorted(routes)}"


def drains_leave_a_majority(case):
    for nodes in case.kind("StatefulSet"):
        count, budgets = nodes["spec"]["replicas"], case.kind("PodDisruptionBudget")
        if count == 1 and budgets:
            yield "one node: a budget would stop every drain"
        if count > 1 and [budget["spec"]["maxUnavailable"] for budget in budgets] != [1]:
            yield "a drain may take more than one node"
        if nodes["spec"]["podManagementPolicy"] != "Parallel":
            yield "nodes wait for each other"


def the_policy_lets_in_what_is_served(case):
    for thing in case.kind("StatefulSet"):
        policy = next(it["spec"] for it in case.kind("NetworkPolicy")
                      if it["spec"]["podSelector"]["matchLabels"] == thing["spec"]["selector"]["matchLabels"])
        served = {(port["containerPort"], port["protocol"])
                  for port in thing["spec"]["template"]["spec"]["containers"][0]["ports"]} | tcp_ingest(case)
        admitted = {(port["port"], port["protocol"]): rule for rule in policy["ingress"] for port in rule["ports"]}
        if served != admitted.keys():
            yield f"served are {served}, admitted {admitted.keys()}"
        if not admitted.get((4434, "UDP"), {}).get("from"):
            yield "everybody may reach the nodes' own port"
        outwards = {(port["port"], port["protocol"]) for rule in policy["egress"] for port in rule["ports"]}
        yield from (f"nodes cannot reach {port}" for port in {(53, "UDP"), (53, "TCP"), (4434, "UDP")} - outwards)


def every_pod_reaches_dns_on_openshift(case):
    for policy in case.kind("NetworkPolicy"):
        ports = {(port["port"], port.get("protocol")) for rule in policy["spec"]["egress"] for port in rule["ports"]}
        if (53, "UDP") in ports and not {(5353, "UDP"), (5353, "TCP")} <= ports:
            yield f"{policy['metadata']['name']} blocks port 5353"


def every_claim_is_used_at_installation(case):
    used = {volume.get("persistentVolumeClaim", {}).get("claimName")
            for job in case.kind("Job") for _, pod in pods(job) for volume in pod["volumes"]}
    for claim in case.kind("PersistentVolumeClaim"):
        if claim["metadata"]["name"] not in used:
            yield f"{claim['metadata']['name']} would stay pending"


def a_first_sync_needs_no_cluster(case):
    for job in case.kind("Job"):
        if job["metadata"].get("annotations", {}).get("helm.sh/hook") == "pre-upgrade":
            pod = job["spec"]["template"]["spec"]
            secrets = [source["secret"] for source in pod["volumes"][0]["projected"]["sources"]]
            if "--if-resolves" not in pod["containers"][0]["args"] or not all(it.get("optional") for it in secrets):
                yield f"{job['metadata']['name']} needs the cluster or its Secrets"


def an_image_without_a_registry_is_warned_of(case):
    if ("/" in case.all_values["image"]["repository"]) == ("names no registry" in case.notes):
        yield "the notes do not match image.repository"


def a_route_verifies_the_api_that_it_leads_to(case):
    ports = {(one["metadata"]["name"], port["port"]) for one in case.kind("Service") for port in one["spec"]["ports"]}
    names = {name for one in case.kind("Certificate") for name in one["spec"].get("dnsNames", [])}
    verified = {target["name"]: policy["spec"]["validation"]["hostname"]
                for policy in case.kind("BackendTLSPolicy") for target in policy["spec"]["targetRefs"]}
    backends = [one for route in case.kind("HTTPRoute") for rule in route["spec"]["rules"] for one in rule["backendRefs"]]
    if bool(backends) != case.all_values.get("api", {}).get("route", {}).get("enabled", False):
        yield "the HTTPRoute does not follow api.route.enabled"
    for backend in backends:
        if (backend["name"], backend["port"]) not in ports or verified.get(backend["name"]) not in names:
            yield f"{backend} is no Service's port, or is not verified under a name of its certificate"


RULES = [names_are_unique_and_short, pods_keep_the_standard, containers_are_bounded_and_pinned, references_resolve,
         services_lead_to_ports, ports_and_probes_are_the_binarys, drains_leave_a_majority,
         the_policy_lets_in_what_is_served, every_pod_reaches_dns_on_openshift, every_claim_is_used_at_installation,
         a_first_sync_needs_no_cluster, an_image_without_a_registry_is_warned_of,
         a_route_verifies_the_api_that_it_leads_to]
