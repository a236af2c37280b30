"""A fake Kubernetes API for Helm: keeps objects, and refuses what a real one refuses of these charts.

It refuses changes of immutable fields, pods that the namespace's pod security does not admit, and unknown kinds. It runs
nothing: Jobs are done at once, and nodes are ready once a Job has founded their cluster. It is no test on Kubernetes.
"""

import http.server
import json
import threading
import time

import yaml

from pods import violations

# By API version: kinds with the names of their collections.
KINDS = {
    "v1": {"ConfigMap": "configmaps", "PersistentVolumeClaim": "persistentvolumeclaims", "Pod": "pods",
           "Secret": "secrets", "Service": "services"},
    "apps/v1": {"DaemonSet": "daemonsets", "StatefulSet": "statefulsets"},
    "batch/v1": {"CronJob": "cronjobs", "Job": "jobs"},
    "networking.k8s.io/v1": {"Ingress": "ingresses", "NetworkPolicy": "networkpolicies"},
    "policy/v1": {"PodDisruptionBudget": "poddisruptionbudgets"},
    "cert-manager.io/v1": {"Certificate": "certificates", "Issuer": "issuers"},
    "monitoring.coreos.com/v1": {"PrometheusRule": "prometheusrules", "ServiceMonitor": "servicemonitors"},
}

# What may change in the `spec` of an object; of other kinds everything may (ValidateStatefulSetUpdate and others in
# pkg/apis of Kubernetes).
MUTABLE = {
    "StatefulSet": {"replicas", "template", "updateStrategy", "minReadySeconds", "ordinals", "revisionHistoryLimit",
                    "persistentVolumeClaimRetentionPolicy"},
    "DaemonSet": {"template", "updateStrategy", "minReadySeconds", "revisionHistoryLimit"},
    "Job": {"parallelism", "suspend", "activeDeadlineSeconds", "backoffLimit", "ttlSecondsAfterFinished"},
    "PersistentVolumeClaim": {"resources"},
}


class Refused(Exception):
    """An answer that is no success: its code, its reason and its message."""


def changes(old, new):
    """Immutable fields that differ."""
    if old["kind"] not in MUTABLE:
        return []
    before, after = old["spec"], new["spec"]
    fixed = (before.keys() | after.keys()) - MUTABLE[old["kind"]]
    return sorted(field for field in fixed if before.get(field) != after.get(field))


def status(thing, objects, failing):
    """What the controllers would have made of an object by now."""
    if thing["kind"] == "Job" and thing["metadata"]["name"] in failing:
        return {"failed": 1, "conditions": [{"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}]}
    if thing["kind"] == "Job":
        return {"succeeded": 1, "conditions": [{"type": "Complete", "status": "True"}]}
    if thing["kind"] == "StatefulSet":
        founded = any("init" in json.dumps(other) for other in objects if other["kind"] == "Job")
        count, ready = thing["spec"]["replicas"], thing["spec"]["replicas"] if founded else 0
        ready -= sum(f"{thing['metadata']['name']}-{ordinal}" in failing for ordinal in range(ready))
        return {"observedGeneration": 1, "replicas": count, "readyReplicas": ready, "availableReplicas": ready,
                "currentReplicas": count, "updatedReplicas": count, "currentRevision": "1", "updateRevision": "1"}
    if thing["kind"] == "DaemonSet":
        return {"observedGeneration": 1, "desiredNumberScheduled": 1, "currentNumberScheduled": 1, "numberReady": 1,
                "updatedNumberScheduled": 1, "numberAvailable": 1}
    if thing["kind"] == "PersistentVolumeClaim":
        return {"phase": "Bound"}
    if thing["kind"] == "Pod":
        return {"phase": "Succeeded", "conditions": [{"type": "Ready", "status": "False", "reason": "PodCompleted"}]}
    return {}


def description(version):
    """OpenAPI that says one thing of each kind: the server looks at unknown fields itself."""
    group, _, short = version.rpartition("/")
    checks = [{"name": "fieldValidation", "in": "query", "schema": {"type": "string"}}]
    patch = {kind: {"patch": {"parameters": checks, "responses": {}, "x-kubernetes-action": "patch",
                              "x-kubernetes-group-version-kind": {"group": group, "version": short, "kind": kind}}}
             for kind in KINDS[version]}
    return {"openapi": "3.0.0", "info": {"title": version, "version": "v1"},
            "paths": {f"/{kind}": operation for kind, operation in patch.items()}}


class Cluster:
    """Objects by kind and name, in one namespace whose pod security is `restricted` or `privileged`. `failing` names Jobs
    and nodes that fail, `log` has each change in its order."""

    def __init__(self, security):
        self.security, self.lock = security, threading.Lock()
        self.objects, self.failing, self.log = {}, set(), []
        handler = type("Handler", (Handler,), {"cluster": self})
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.address = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def names(self, kind):
        """Names of all objects of a kind."""
        return sorted(name for of, name in self.objects if of == kind)

    def put(self, thing, new):
        """Makes or changes an object as its whole new text says; only Helm writes here, so nothing is merged."""
        kind, name = thing["kind"], thing["metadata"]["name"]
        old = self.objects.get((kind, name))
        if old and new:
            raise Refused(409, "AlreadyExists", f"{kind} {name} exists")
        if old and (fields := changes(old, thing)):
            raise Refused(422, "Invalid", f"{kind} {name}: spec.{', spec.'.join(fields)}: field is immutable")
        if self.security == "restricted" and (faults := violations(thing)):
            raise Refused(403, "Forbidden", f"{kind} {name} violates PodSecurity \"restricted\": {'; '.join(faults)}")
        self.log.append(f"{'change' if old else 'create'} {kind} {name}")
        thing["metadata"] |= {"namespace": "wardmesh", "uid": name, "resourceVersion": str(len(self.log)),
                              "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z"}
        self.objects[kind, name] = thing
        return self.shown(thing)

    def shown(self, thing):
        return thing | {"status": status(thing, self.objects.values(), self.failing)}

    def answer(self, method, path, query, body):
        """The answer to a request for objects, or for what there is."""
        if path == "/version":
            return {"major": "1", "minor": "34", "gitVersion": "v1.34.0"}
        if path == "/api":
            return {"kind": "APIVersions", "versions": ["v1"]}
        if path == "/apis":
            versions = [{"groupVersion": it, "version": it.split("/")[1]} for it in KINDS if "/" in it]
            groups = [{"name": it["groupVersion"].split("/")[0], "versions": [it], "preferredVersion": it}
                      for it in versions]
            return {"kind": "APIGroupList", "apiVersion": "v1", "groups": groups}
        if path == "/openapi/v3":
            roots = {f"{'apis' if '/' in it else 'api'}/{it}" for it in KINDS}
            return {"paths": {it: {"serverRelativeURL": f"/openapi/v3/{it}"} for it in roots}}
        if path.startswith("/openapi/v3/"):
            return description(path.removeprefix("/openapi/v3/").partition("/")[2])
        version, _, rest = path.removeprefix("/apis/").removeprefix("/api/").partition("/namespaces/wardmesh/")
        if not rest and version in KINDS:
            verbs = ["create", "delete", "get", "list", "patch", "update", "watch"]
            known = [{"name": name, "kind": kind, "namespaced": True, "verbs": verbs}
                     for kind, name in KINDS[version].items()]
            return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": version, "resources": known}
        collection, _, name = rest.partition("/")
        kind = {plural: kind for kind, plural in KINDS.get(version, {}).items()}.get(collection)
        if not kind:
            raise Refused(404, "NotFound", f"nothing is known of {path}")
        if method in ("POST", "PATCH", "PUT"):
            return self.put(yaml.safe_load(body), method == "POST")
        if not name:
            # Whoever asks for one by its name gets that one.
            wanted = query.partition("metadata.name%3D")[2].partition("&")[0]
            found = [self.shown(thing) for (of, called), thing in self.objects.items()
                     if of == kind and wanted in ("", called)]
            return {"kind": f"{kind}List", "apiVersion": version, "metadata": {"resourceVersion": "1"}, "items": found}
        if (kind, name) not in self.objects:
            raise Refused(404, "NotFound", f"{kind} {name} not found")
        if method == "DELETE":
            self.log.append(f"delete {kind} {name}")
            return self.shown(self.objects.pop((kind, name)))
        return self.shown(self.objects[kind, name])


class Handler(http.server.BaseHTTPRequestHandler):
    """HTTP around `Cluster.answer`."""

    protocol_version = "HTTP/1.1"
    # An answer is one write: two wait for each other's acknowledgement.
    wbufsize = -1
    cluster = None

    def log_message(self, *_):
        pass

    def answer(self):
        body = self.rfile.read(int(self.headers.get("content-length") or 0))
        path, _, query = self.path.partition("?")
        if "watch=true" in query and "sendInitialEvents" not in query:
            return self.watch()
        try:
            if "sendInitialEvents" in query:
                raise Refused(422, "Invalid", "lists do not come as events here: ask for the list")
            with self.cluster.lock:
                code, answer = 200, self.cluster.answer(self.command, path, query, body)
        except Refused as refusal:
            code, reason, message = refusal.args
            answer = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason,
                      "message": message}
        text = json.dumps(answer).encode()
        self.send_response(code)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def watch(self):
        """Nothing happens while somebody watches, since all is done at once."""
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("connection", "close")
        self.end_headers()
        self.wfile.flush()
        time.sleep(2)
        self.close_connection = True

    do_GET = do_POST = do_PATCH = do_PUT = do_DELETE = answer
