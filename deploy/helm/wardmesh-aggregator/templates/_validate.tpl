{{/* What values.schema.json cannot say: values that do not fit each other. */}}

{{- define "wardmesh-aggregator.validate" -}}
{{- $fullname := include "wardmesh-aggregator.fullname" . -}}
{{- $faults := list -}}
{{- if gt (len $fullname) 32 -}}
  {{- $faults = append $faults (printf "the name %q is longer than 32 characters: set fullnameOverride" $fullname) -}}
{{- end -}}
{{- if lt (.Values.persistence.size | trimSuffix "Gi" | int) 8 -}}
  {{- $faults = append $faults "persistence.size: a node needs 8Gi at least" -}}
{{- end -}}
{{- range $section, $keys := pick (include "wardmesh-aggregator.config" . | fromYaml) "node" "ingest" "raft" "http" "metrics" -}}
  {{- range $key, $_ := $keys -}}
    {{- if hasKey (get $.Values.config $section | default dict) $key -}}
      {{- $faults = append $faults (printf "config.%s.%s: the chart sets it" $section $key) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- range $section, $key := dict "node" "name" "ingest" "advertise" "raft" "advertise" "http" "advertise" -}}
  {{- if hasKey (get $.Values.config $section | default dict) $key -}}
    {{- $faults = append $faults (printf "config.%s.%s: the chart sets it" $section $key) -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.ingest.perPod.enabled .Values.ingest.advertise -}}
  {{- $faults = append $faults "ingest.advertise: with ingest.perPod each node has a name of its own" -}}
{{- end -}}
{{- if not (or (eq .Values.ingest.service.type "ClusterIP") .Values.ingest.perPod.enabled .Values.ingest.advertise) -}}
  {{- $faults = append $faults "ingest.advertise: say where sensors outside reach the nodes, such as ingest.example.org:4433; they cannot look up names of the cluster" -}}
{{- end -}}
{{- if and .Values.ingest.perPod.enabled (not .Values.ingest.perPod.domain) -}}
  {{- $faults = append $faults "ingest.perPod.domain: sensors need a name for each node" -}}
{{- end -}}
{{- if and .Values.ingest.service.nodePort (eq .Values.ingest.service.type "ClusterIP") -}}
  {{- $faults = append $faults "ingest.service.nodePort: a ClusterIP has none; set ingest.service.type" -}}
{{- end -}}
{{- if and .Values.api.ingress.enabled (not .Values.api.ingress.host) -}}
  {{- $faults = append $faults "api.ingress.host: name the host of the Ingress" -}}
{{- end -}}
{{- if and (eq .Values.tls.mode "existingSecret") (or .Values.tls.apiNames .Values.tls.apiIssuer) -}}
  {{- $faults = append $faults "tls.apiNames, tls.apiIssuer: they are for tls.mode=certManager" -}}
{{- end -}}
{{- if and .Values.metrics.prometheusRule.enabled (not .Values.metrics.prometheusRule.runbooks) -}}
  {{- $faults = append $faults "metrics.prometheusRule.runbooks: say where docs/alerts.md can be read" -}}
{{- end -}}
{{- if and ((.Values.history).clickhouse).fallbackUrls (not ((.Values.history).clickhouse).cluster) -}}
  {{- $faults = append $faults "history.clickhouse.fallbackUrls: requires history.clickhouse.cluster" -}}
{{- end -}}
{{- with (.Values.history).clickhouse -}}
  {{- range concat (list .url) (.fallbackUrls | default list) -}}
    {{- if and $.Values.history.clickhouse.existingSecret (hasPrefix "http://" (. | default "")) -}}
      {{- $faults = append $faults "history.clickhouse: the password is not sent in clear; use https://" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.backup.recipients .Values.backup.archive -}}
  {{- $faults = append $faults "backup.recipients: the backup of events cannot be encrypted; turn backup.archive off" -}}
{{- end -}}
{{- if and (.Values.signIn).requireMfa (not (or .Values.signIn.accountKeySecret (.Values.signIn.oidc).clientId)) -}}
  {{- $faults = append $faults "signIn.requireMfa: needs signIn.accountKeySecret or signIn.oidc.clientId, or nobody could sign in" -}}
{{- end -}}
{{- if $faults -}}
  {{- fail (printf "\n\nThese values do not fit:\n- %s\n" (join "\n- " $faults)) -}}
{{- end -}}
{{- end }}
