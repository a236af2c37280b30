# All that can be switched on.
nameOverride: aggregator
image: {repository: registry.example.org/wardmesh/aggregator, digest: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}
imagePullSecrets: [{name: registry}]
cluster: {prune: always}
serviceAccount: wardmesh
priorityClassName: system-cluster-critical
nodeSelector: {kubernetes.io/arch: amd64}
tolerations: [{key: dedicated, operator: Equal, value: wardmesh, effect: NoSchedule}]
persistence: {size: 200Gi, storageClass: fast}
signIn:
  publicUrl: https://wardmesh.example.org
  sessionLifetime: 8h
  idleTimeout: 10m
  accountKeySecret: wardmesh-accounts
  requireMfa: true
  trustedProxies: [10.244.0.0/16]
  oidc:
    issuer: https://login.example.org
    clientId: wardmesh
    existingSecret: wardmesh-oidc
    caConfigMap: wardmesh-more
    audience: wardmesh-api
    scopes: [email, groups]
    roleClaim: groups
    siteClaim: sites
    nameClaim: email
    roles: {analyst: [soc], clinical-engineer: [biomed]}
    mfaAcr: [gold]
    mfaAmr: [otp, hwk]
jobSecret: wardmesh-jobs
sinks:
  existingSecret: wardmesh-sinks
  caConfigMap: wardmesh-more
  linkUrl: https://wardmesh.example.org
  allowedNetworks: [10.20.0.0/16]
  secretHosts: [mail=smtp.example.org]
history:
  clickhouse:
    url: https://clickhouse-0.example.org:8443
    fallbackUrls: ["https://clickhouse-1.example.org"]
    cluster: main
    retentionDays: 0
    existingSecret: wardmesh-clickhouse
    caConfigMap: wardmesh-more
    peers: [{ipBlock: {cidr: 10.30.0.0/24}}]
networkPolicy:
  egress: [{to: [{ipBlock: {cidr: 10.20.0.5/32}}], ports: [{port: 6514, protocol: TCP}]}]
  sensors: [{ipBlock: {cidr: 10.0.0.0/8}}]
  api: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}}]
  metrics: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
metrics:
  serviceMonitor: {enabled: true, labels: {release: prometheus}}
  prometheusRule:
    enabled: true
    labels: {release: prometheus}
    runbooks: https://example.org/wardmesh/docs/alerts.md
    without: [WardmeshApiFails]
  dashboards: {enabled: true, annotations: {grafana_folder: Wardmesh}}
feeds:
  enabled: true
  caConfigMap: wardmesh-more
  env: [{name: HTTPS_PROXY, value: "http://proxy.example.org:3128"}]
backup:
  enabled: true
  archive: true
  rollups: true
  storageClass: slow
  schedules: {tuesday: null, wednesday: null, thursday: null, friday: null, saturday: null, sunday: null}
podAnnotations: {example.org/team: clinical-engineering}
podLabels: {example.org/tier: core}
extraEnv: [{name: WARDMESH__LOG__FILTER, value: debug}]
extraVolumes: [{name: more, emptyDir: {}}]
extraVolumeMounts: [{name: more, mountPath: /more}]
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: "{{ .Release.Name }}-more"}
  - |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: {{ .Release.Name }}-even-more}
