{{- with .Values.feeds }}
{{- if .enabled }}
{{- if not (or .caConfigMap .args) }}
{{- fail "feeds.caConfigMap is required to reach the publishers: the image has no public CAs (see docs/reference/imports.md)" }}
{{- end }}
{{- $name := printf "%s-feeds" (include "wardmesh-aggregator.fullname" $) }}
{{- $step := dict "name" "update" "args" (concat (list "advisories" "update" "--timeout" "300") .args) "env" .env }}
{{- $pod := include "wardmesh-aggregator.client" (dict "chart" $ "steps" (list $step) "tokenSecret" $.Values.jobSecret) | fromYaml }}
{{- $container := first $pod.spec.containers }}
{{- $_ := set $pod.metadata.labels "wardmesh-job" "feeds" }}
{{- $_ = set $container "resources" .resources }}
{{- $_ = set $container "volumeMounts" (append $container.volumeMounts (dict "name" "scratch" "mountPath" "/tmp")) }}
{{- $_ = set $pod.spec "volumes" (append $pod.spec.volumes (dict "name" "scratch" "emptyDir" (dict "sizeLimit" (.scratchSize | default "2Gi")))) }}
{{- with .caConfigMap }}
{{- $_ = set $container "args" (concat $container.args (list "--feed-ca" "/run/feed-ca/ca.crt")) }}
{{- $_ = set $container "volumeMounts" (append $container.volumeMounts (dict "name" "feed-ca" "mountPath" "/run/feed-ca" "readOnly" true)) }}
{{- $_ = set $pod.spec "volumes" (append $pod.spec.volumes (dict "name" "feed-ca" "configMap" (dict "name" .))) }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- include "wardmesh-aggregator.labels" $ | nindent 4 }}
spec:
  schedule: {{ .schedule | quote }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      template: {{- toYaml $pod | nindent 8 }}
{{- if $.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "wardmesh-aggregator.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- toYaml $pod.metadata.labels | nindent 6 }}
  policyTypes: [Egress]
  egress: {{- toYaml .egress | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
