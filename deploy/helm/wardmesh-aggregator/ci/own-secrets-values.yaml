# Secrets under names of one's own, while the authority for sensors is changed.
fullnameOverride: inventory
cluster: {name: north}
adminSecret: north-admin
tls:
  ingestAuthority: north-sensors
  raftAuthority: north-nodes
  api: north-api
  trusted:
    ingest: |
      -----BEGIN CERTIFICATE-----
      MIIBfjCCASWgAwIBAgIUOld==
      -----END CERTIFICATE-----
config:
  log: {filter: "info,wardmesh=debug"}
  disk: {low_bytes: 1073741824}
  retention: {snapshot_entries: 50000}
backup:
  enabled: true
  recipients: [age1u3ggn2aunx04x7j85znyyvn40p0035ys6lwkkl05taul82e4ggmq6kjhaj]
  maxAge: 8d
  schedules: {tuesday: null, wednesday: null, thursday: null, friday: null, saturday: null, sunday: null, monthly: null}
