# The comments here are the table of values in README.md: `tests/system/chart/run --write` copies them.

# Base name of all objects, at most 32 characters; defaults to the release name
fullnameOverride: ""
# `app.kubernetes.io/name` label; defaults to the chart name
nameOverride: ""

image:
  # Aggregator image, which includes the `wardmesh` CLI
  repository: wardmesh-aggregator
  # Image tag; defaults to the chart's `appVersion`
  tag: ""
  # Image digest (`sha256:…`); overrides the tag
  digest: ""
  # Image pull policy
  pullPolicy: IfNotPresent
# Registry credentials: `[{name: …}]`
imagePullSecrets: []

# Number of nodes: 1, 3 or 5. Three tolerate one failure, five tolerate two
replicaCount: 3

cluster:
  # Cluster name in certificates; must never change. Defaults to the base name
  name: ""
  # DNS domain of the Kubernetes cluster
  domain: cluster.local
  # Run an idempotent Job that initialises the cluster and adds new nodes
  bootstrap: true
  # When a Job removes members before a scale-down. `auto`: if the StatefulSet has more pods than `replicaCount`;
  # `always`: the Job itself looks for such pods, for tools that render offline (Argo CD); `never`
  prune: auto

ingest:
  # `host:port` given to sensors at enrolment. Required for `LoadBalancer` and `NodePort` unless `perPod` is enabled
  advertise: ""
  # Also expose the ingest port on TCP, for sites that block UDP. A load balancer must support both protocols on one port
  tcp: false
  service:
    # Ingest Service type: `ClusterIP`, `NodePort` or `LoadBalancer`
    type: ClusterIP
    # Ingest Service port
    port: 4433
    # Port for `NodePort`; 0 allocates one
    nodePort: 0
    # Ingest Service annotations, for example for a cloud load balancer
    annotations: {}
    # Source networks that the load balancer allows: `[192.0.2.0/24]`
    loadBalancerSourceRanges: []
  perPod:
    # Create a load balancer per node, so that sensors can address each one
    enabled: false
    # Domain for the `<pod>.<domain>` names, published through an external-dns annotation
    domain: ""
    # Extra annotations for the per-node Services
    annotations: {}

api:
  service:
    # API Service type (TCP, TLS)
    type: ClusterIP
    # API Service port
    port: 8443
    # API Service annotations
    annotations: {}
  ingress:
    # Create an Ingress for the API. The backend uses TLS 1.3
    enabled: false
    # Ingress class
    className: ""
    # Ingress annotations; the default selects an HTTPS backend and allows imports of 2 GiB in the retired ingress-nginx
    annotations:
      nginx.ingress.kubernetes.io/backend-protocol: HTTPS
      nginx.ingress.kubernetes.io/proxy-body-size: 2g
    # Ingress host name
    host: ""
    # Secret with the Ingress certificate
    tlsSecret: ""
  route:
    # Create a Gateway API HTTPRoute and BackendTLSPolicy for the API
    enabled: false
    # Gateways to attach to, such as `[{name: main, namespace: gateway}]`
    parentRefs: []
    # Route host name
    host: ""
    # ConfigMap with the `ca.crt` of the API's certificate
    caConfigMap: ""

tls:
  # Certificate source: `existingSecret` (from `wardmesh certs kubernetes`) or `certManager`
  mode: existingSecret
  # Ingest CA Secret (`tls.crt`, `tls.key`); defaults to `<name>-ingest-ca`
  ingestAuthority: ""
  # Raft CA Secret (`tls.crt`, `tls.key`); defaults to `<name>-raft-ca`
  raftAuthority: ""
  # API certificate Secret (`tls.crt`, `tls.key`, `ca.crt`); defaults to `<name>-api-tls`
  api: ""
  # Extra DNS names in the API certificate, for `certManager`: `[wardmesh.example.org]`
  apiNames: []
  # API certificate issuer, for `certManager`: `{name: …, kind: ClusterIssuer}`; created if empty
  apiIssuer: {}
  trusted:
    # Extra trusted ingest CAs (PEM), for CA rotation
    ingest: ""
    # Extra trusted Raft CAs (PEM), for CA rotation
    raft: ""
# Admin token Secret (`token`); defaults to `<name>-admin`
adminSecret: ""
# Secret whose `token` is an operator's API token, for the backup and feed jobs; defaults to the admin token
jobSecret: ""

signIn:
  # URL at which browsers reach the console; defaults to the request's host
  publicUrl: ""
  # Lifetime of a console session; defaults to `12h`
  sessionLifetime: ""
  # End sessions without activity for this long; defaults to `15m` for local accounts and no limit for others
  idleTimeout: ""
  # Existing Secret whose `account-key` protects passwords and second factors; empty turns local accounts off
  accountKeySecret: ""
  # Admit only named people with a second factor to the console and to approvals
  requireMfa: false
  # Networks of the Ingress or Gateway, whose `X-Forwarded-For` names the client: `[10.244.0.0/16]`
  trustedProxies: []
  oidc:
    # Issuer URL of the identity provider; empty turns OIDC off. Allow it in `networkPolicy.egress`
    issuer: ""
    # Client ID of the console; empty accepts only bearer tokens
    clientId: ""
    # Existing Secret with the key `client-secret`; empty for a public client
    existingSecret: ""
    # Existing ConfigMap whose `ca.crt` holds the provider's CAs; the image has none
    caConfigMap: ""
    # Audience of bearer tokens; defaults to the client ID
    audience: ""
    # Scopes besides `openid`; defaults to `profile` and `email`
    scopes: []
    # Claim with the roles or groups; defaults to `roles`
    roleClaim: ""
    # Claim with the user's sites; if empty, every user sees all sites
    siteClaim: ""
    # Claim with the user's name; defaults to `sub`
    nameClaim: ""
    # Claim values that grant each role: `{analyst: [soc]}`
    roles: {}
    # `acr` values that show a second factor
    mfaAcr: []
    # `amr` values that show a second factor; defaults to `mfa`
    mfaAmr: []

# Extra `aggregator.toml` settings: `{log: {filter: debug}}`. Unknown keys are errors
config: {}

persistence:
  # Volume size per node, in Gi. The event archive uses up to 60%
  size: 100Gi
  # Storage class, which should encrypt; empty uses the cluster default
  storageClass: ""
  # Claim retention on scale-down: `Retain` or `Delete`. A removed node cannot reuse its volume
  whenScaled: Retain
  # Claim retention on uninstall
  whenDeleted: Retain

# CPU and memory per pod
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 4Gi
# Startup probe limit in seconds, which must cover log replay
startupSeconds: 600
# Pods below this ordinal keep the old version in an upgrade; `2` makes one of three a canary
partition: 0
# Release revision that may restart pods although one is not ready, because it is the repair; the refusal names it
repairRevision: 0

# Pod security context
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
# Container security context
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
# Service account; defaults to the namespace's. Its token is not used
serviceAccount: ""
# Pod priority class
priorityClassName: ""

# Pod anti-affinity by host: `required`, `preferred` or `none`
antiAffinity: required
# Node selector
nodeSelector: {}
# Pod tolerations
tolerations: []
# Topology spread constraints; defaults to best effort across zones
topologySpreadConstraints: []
# Create a PodDisruptionBudget that allows one eviction at a time
podDisruptionBudget: true

sinks:
  # Existing Secret whose keys are the files that `sinks add --secret-file` and `--url-file` name
  existingSecret: ""
  # Existing ConfigMap whose `ca.crt` holds the CAs of receivers; the image has none
  caConfigMap: ""
  # URL of the API for links in notifications; defaults to the sending node's internal name
  linkUrl: ""
  # Networks that sinks and connectors may reach: `[10.20.0.0/16]`; empty allows all
  allowedNetworks: []
  # Hosts to which a secret may be sent: `[mail=smtp.example.org]`; other secrets may go to any host
  secretHosts: []

history:
  clickhouse:
    # HTTP or HTTPS URL of ClickHouse; if set, every event is also shipped there
    url: ""
    # URLs of other servers of `cluster`, tried when one fails
    fallbackUrls: []
    # ClickHouse cluster for sharded or replicated tables; empty for a single server
    cluster: ""
    # Create replicated tables on `cluster`
    replicated: true
    # Database, which is created if it is missing
    database: wardmesh
    # Days for which events are kept; 0 keeps all
    retentionDays: 180
    # ClickHouse user
    user: default
    # Existing Secret whose `password` is the user's password
    existingSecret: ""
    # Existing ConfigMap whose `ca.crt` holds ClickHouse's CA; the image has none
    caConfigMap: ""
    # Peers that the network policy lets nodes reach on the URLs' ports; empty allows all
    peers: []

networkPolicy:
  # Restrict the Raft port to nodes, and egress to nodes and DNS
  enabled: true
  # Peers allowed on the ingest port: `[{ipBlock: {cidr: 10.0.0.0/8}}]`; empty allows all
  sensors: []
  # Peers allowed on the API port; empty allows all
  api: []
  # Peers allowed on the metrics port; empty allows all. Probes are always allowed
  metrics: []
  # Extra egress rules; each receiver of notifications needs one
  egress: []

metrics:
  serviceMonitor:
    # Create a ServiceMonitor for the Prometheus Operator
    enabled: false
    # Scrape interval
    interval: 30s
    # ServiceMonitor labels, for Prometheus's selector
    labels: {}
  prometheusRule:
    # Create a PrometheusRule with the alerts
    enabled: false
    # PrometheusRule labels, for Prometheus's selector
    labels: {}
    # URL of `docs/alerts.md`; each alert links to its runbook there
    runbooks: ""
    # Names of alerts to omit
    without: []
  dashboards:
    # Create dashboard ConfigMaps for Grafana's sidecar
    enabled: false
    # Dashboard labels, for the sidecar's selector
    labels:
      grafana_dashboard: "1"
    # Dashboard annotations, such as the Grafana folder
    annotations: {}

feeds:
  # Run `wardmesh advisories update` on a schedule
  enabled: false
  # Cron schedule of the update
  schedule: 23 15 * * *
  # ConfigMap whose `ca.crt` holds the CAs of the publishers, mirror or proxy; the image has none
  caConfigMap: ""
  # Further arguments, such as `--csaf-url` for a mirror
  args: []
  # Environment of the job, such as `HTTPS_PROXY`
  env: []
  # Egress rules of the job, if `networkPolicy.enabled`
  egress:
    - ports: [{port: 443, protocol: TCP}]
  # Space for the file that the job is downloading
  scratchSize: 2Gi
  # Resources of the job
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}

backup:
  # Back up the replicated state to a volume
  enabled: true
  # Also back up events, incrementally, into up to half of `size`
  archive: false
  # Give each backup the traffic history, which detection needs after a restore
  rollups: true
  # `age` public keys to which the backups are encrypted; not with `archive`
  recipients: []
  # Raise a finding if no backup succeeds for this long; defaults to `26h` with all seven weekday schedules, else `32d`
  maxAge: ""
  # Cron schedule per backup file; names have at most 9 characters
  schedules:
    monday: 17 2 * * 1
    tuesday: 17 2 * * 2
    wednesday: 17 2 * * 3
    thursday: 17 2 * * 4
    friday: 17 2 * * 5
    saturday: 17 2 * * 6
    sunday: 17 2 * * 0
    monthly: 47 3 1 * *
  # Existing backup claim; if empty, the chart creates one that survives an uninstall
  existingClaim: ""
  # Size of the backup claim
  size: 20Gi
  # Storage class of the backup claim; defaults to `persistence.storageClass`
  storageClass: ""

# Extra pod annotations
podAnnotations: {}
# Extra pod labels
podLabels: {}
# Extra environment variables: `[{name: …, value: …}]`. `WARDMESH__SECTION__KEY` sets a configuration key
extraEnv: []
# Extra volumes
extraVolumes: []
# Extra volume mounts
extraVolumeMounts: []
# Extra manifests, as objects or strings; rendered as templates
extraObjects: []
# Umbrella chart values; unused
global: {}
