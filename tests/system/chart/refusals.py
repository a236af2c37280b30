"""Values that the charts must refuse, each with words of the refusal."""

AGGREGATOR, SENSOR = "wardmesh-aggregator", "wardmesh-sensor"

REFUSALS = [
    (AGGREGATOR, {"replicaCout": 3}, "replicaCout"),
    (AGGREGATOR, {"api": {"route": {"enabled": True}}}, "api.route.parentRefs"),
    (AGGREGATOR, {"replicaCount": 2}, "replicaCount"),
    (AGGREGATOR, {"replicaCount": "3"}, "replicaCount"),
    (AGGREGATOR, {"image": {"tag": "latest"}}, "image/tag"),
    (AGGREGATOR, {"tls": {"mode": "none"}}, "tls/mode"),
    (AGGREGATOR, {"persistence": {"size": "100GB"}}, "persistence/size"),
    (AGGREGATOR, {"persistence": {"size": "4Gi"}}, "8Gi at least"),
    (AGGREGATOR, {"fullnameOverride": "w" * 33}, "longer than 32 characters"),
    (AGGREGATOR, {"config": {"raft": {"listen": "0.0.0.0:1"}}}, "config.raft.listen: the chart sets it"),
    (AGGREGATOR, {"ingest": {"perPod": {"enabled": True}}}, "ingest.perPod.domain"),
    (AGGREGATOR, {"ingest": {"service": {"nodePort": 30433}}}, "ingest.service.nodePort"),
    (AGGREGATOR, {"ingest": {"service": {"type": "LoadBalancer"}}}, "ingest.advertise: say where sensors outside"),
    (AGGREGATOR, {"ingest": {"advertise": "ingest.example.org"}}, "ingest/advertise"),
    (AGGREGATOR, {"config": {"ingest": {"advertise": "a:1"}}}, "config.ingest.advertise: the chart sets it"),
    (AGGREGATOR, {"api": {"ingress": {"enabled": True}}}, "api.ingress.host"),
    (AGGREGATOR, {"api": {"route": {"enabled": True}}}, "api.route.parentRefs"),
    (AGGREGATOR, {"tls": {"apiNames": ["a.example.org"]}}, "tls.mode=certManager"),
    (AGGREGATOR, {"metrics": {"prometheusRule": {"enabled": True}}}, "metrics.prometheusRule.runbooks"),
    (AGGREGATOR, {"backup": {"schedules": {"wednesdays": "0 0 * * *"}}}, "wednesdays"),
    (AGGREGATOR, {"backup": {"recipients": ["age1a"], "archive": True}}, "backup.recipients"),
    (AGGREGATOR, {"backup": {"recipients": ["AGE-SECRET-KEY-1A"]}}, "backup/recipients"),
    (AGGREGATOR, {"signIn": {"requireMfa": True}}, "signIn.requireMfa"),
    (SENSOR, {"interface": "eth1"}, "interface"),
    (SENSOR, {"aggregators": []}, "aggregators"),
    (SENSOR, {"aggregators": ["agg-1.example.org"]}, "aggregators"),
    (SENSOR, {"config": {"capture": {"interfaces": ["eth2"]}}}, "config.capture.interfaces: the chart sets it"),
]
