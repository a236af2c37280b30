{{/* aggregator.toml: what follows from the chart, and what `config` adds to it. */}}

{{/* What a pod's name decides is set by variables of the StatefulSet. */}}
{{- define "wardmesh-aggregator.config" -}}
{{- $secrets := "/run/secrets/wardmesh" -}}
node:
  cluster: {{ .Values.cluster.name | default (include "wardmesh-aggregator.fullname" .) }}
  data: /var/lib/wardmesh-aggregator
{{- range $side, $port := dict "ingest" 4433 "raft" 4434 }}
{{ $side }}:
  listen: 0.0.0.0:{{ $port }}
  authority:
    certificate: {{ $secrets }}/{{ $side }}-ca/tls.crt
    key: {{ $secrets }}/{{ $side }}-ca/tls.key
    {{- if get $.Values.tls.trusted $side }}
    trusted: /etc/wardmesh-aggregator/{{ $side }}-trusted.pem
    {{- end }}
{{- end }}
http:
  listen: 0.0.0.0:8443
  tls:
    certificate: {{ $secrets }}/api-tls/tls.crt
    key: {{ $secrets }}/api-tls/tls.key
  # This turns trust_loopback off. Naming that key would stop images that predate it.
  admin_token: {{ $secrets }}/admin/token
  {{- range $key, $value := pick (.Values.signIn | default dict) "publicUrl" "sessionLifetime" "idleTimeout" "requireMfa" "trustedProxies" }}
  {{- with $value }}
  {{ snakecase $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- if (.Values.signIn).accountKeySecret }}
  account_key: {{ $secrets }}/accounts/account-key
  {{- end }}
  {{- with (.Values.signIn).oidc }}
  {{- if or .issuer .clientId }}
  oidc:
    issuer: {{ required "signIn.oidc.issuer is required" .issuer | quote }}
    audience: {{ .audience | default .clientId | required "signIn.oidc needs a clientId or an audience" | quote }}
    {{- range $key, $value := dict "client_id" .clientId "scopes" .scopes "role_claim" .roleClaim "site_claim" .siteClaim "name_claim" .nameClaim "roles" .roles "mfa_acr" .mfaAcr "mfa_amr" .mfaAmr }}
    {{- with $value }}
    {{ $key }}: {{ toJson . }}
    {{- end }}
    {{- end }}
    {{- if .existingSecret }}
    client_secret_file: {{ $secrets }}/oidc/client-secret
    {{- end }}
    {{- if .caConfigMap }}
    ca_file: /etc/wardmesh-oidc/ca.crt
    {{- end }}
  {{- end }}
  {{- end }}
{{- if or (.Values.sinks).existingSecret (.Values.sinks).linkUrl (.Values.sinks).allowedNetworks (.Values.sinks).secretHosts }}
delivery:
  secrets: {{ $secrets }}/sinks
  {{- range $key, $value := pick .Values.sinks "linkUrl" "allowedNetworks" "secretHosts" }}
  {{- with $value }}
  {{ snakecase $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
{{- end }}
{{- if ((.Values.history).clickhouse).url }}
{{- with .Values.history.clickhouse }}
history:
  clickhouse:
    {{- range $key, $value := pick . "url" "fallbackUrls" "database" "retentionDays" "user" }}
    {{ snakecase $key }}: {{ toJson $value }}
    {{- end }}
    {{- if .cluster }}
    {{- pick . "cluster" "replicated" | toYaml | nindent 4 }}
    {{- end }}
    {{- if .existingSecret }}
    password_file: {{ $secrets }}/clickhouse/password
    {{- end }}
    {{- if .caConfigMap }}
    ca_file: /etc/wardmesh-clickhouse/ca.crt
    {{- end }}
{{- end }}
{{- end }}
metrics:
  listen: 0.0.0.0:9464
log:
  format: json
retention:
  # Six tenths of the volume, in bytes; the rest is for the log, snapshots and the reserve.
  archive_bytes: {{ .Values.persistence.size | trimSuffix "Gi" | int64 | mul 644245094 }}
{{- end }}

{{- define "wardmesh-aggregator.configFile" -}}
{{- $config := mustMergeOverwrite (include "wardmesh-aggregator.config" . | fromYaml) (deepCopy .Values.config) -}}
{{- include "wardmesh.toml" $config }}
{{- end }}
