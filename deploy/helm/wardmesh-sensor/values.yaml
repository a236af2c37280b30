# The comments here are the table of values in README.md: `tests/system/chart/run --write` copies them.

# Base name of all objects; defaults to the release name, plus `-sensor` if it lacks that word
fullnameOverride: ""
# `app.kubernetes.io/name` label; defaults to the chart name
nameOverride: ""

image:
  # Sensor image
  repository: wardmesh-sensor
  # Image tag; defaults to the chart's `appVersion`
  tag: ""
  # Image digest (`sha256:…`); overrides the tag
  digest: ""
  # Image pull policy
  pullPolicy: IfNotPresent
# Registry credentials: `[{name: …}]`
imagePullSecrets: []

# Ingest addresses, as `host:port`; enrolment uses the first
aggregators: [wardmesh-ingest.wardmesh.svc.cluster.local:4433]
uplink:
  # `auto` prefers QUIC and falls back to TCP; `quic` and `tcp` use only one
  transport: auto
  # HTTP proxy for TCP: `http://proxy.example.org:3128`
  proxy: ""
  # Secret whose `url` is the proxy's URL with credentials; overrides `proxy`
  proxySecret: ""
# Secret (`token`) from `wardmesh token create`; defaults to `<name>-token`. Needed only to enrol new hosts
tokenSecret: ""
# SPAN or TAP interfaces to monitor; the sensor never transmits on them
interfaces: [eth1]
privacy:
  # Mask the owner's name in the host names of personal devices
  maskOwnerNames: true
  # Report the manufacturer, model, serial number and software that stored DICOM objects name
  dicomEquipment: true
  # Report examinations and minutes in use by the hour
  utilisation: true
  # Networks whose traffic is not reported, such as a guest network: `[10.99.0.0/16]`
  excludeNetworks: []
  # VLAN ids whose traffic is not reported
  excludeVlans: []
# Extra `sensor.toml` settings: `{capture: {readers: 2}}`. Unknown keys are errors
config: {}
# Host path for the sensor's identity and spool
hostFolder: /var/lib/wardmesh-sensor

# CPU and memory per pod
resources:
  requests:
    cpu: 250m
    memory: 256Mi
  limits:
    memory: 1Gi
# Node selector
nodeSelector: {}
# Pod tolerations; all taints by default, so that no selected host goes unmonitored
tolerations:
  - operator: Exists
# Pod priority class
priorityClassName: ""
# Sensors replaced at once during an upgrade
maxUnavailable: 10%
# Pod security context; SELinux may need `{seLinuxOptions: …}` for the host path
podSecurityContext:
  seccompProfile:
    type: RuntimeDefault
# Service account; defaults to the namespace's. Its token is not used
serviceAccount: ""

# Extra pod annotations
podAnnotations: {}
# Extra pod labels
podLabels: {}
# Extra environment variables: `[{name: …, value: …}]`. `WARDMESH__SECTION__KEY` sets a configuration key
extraEnv: []
# Extra volumes, such as Zeek's log directory
extraVolumes: []
# Extra volume mounts
extraVolumeMounts: []
# Extra manifests, as objects or strings; rendered as templates
extraObjects: []
# Umbrella chart values; unused
global: {}
