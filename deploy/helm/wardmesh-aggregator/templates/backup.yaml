{{- if .Values.backup.enabled }}
{{- $name := printf "%s-backup" (include "wardmesh-aggregator.fullname" .) -}}
{{- if not .Values.backup.existingClaim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "wardmesh-aggregator.labels" . | nindent 4 }}
  annotations:
    # Backups outlive what they are of.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.backup.storageClass | default .Values.persistence.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.backup.size }}
{{- end }}
{{- $claim := .Values.backup.existingClaim | default $name }}
{{- $options := list }}
{{- range .Values.backup.recipients }}
{{- $options = concat $options (list "--recipient" .) }}
{{- end }}
{{- $suffix := ternary "snapshot" "snapshot.age" (empty $options) }}
{{- $options = append $options (ternary "--rollups" "--rollups=false" .Values.backup.rollups) }}
{{- $weekdays := pick .Values.backup.schedules "monday" "tuesday" "wednesday" "thursday" "friday" "saturday" "sunday" }}
{{- $maxAge := .Values.backup.maxAge | default (ternary "26h" "32d" (eq (values $weekdays | compact | len) 7)) }}
{{- /* A variable, because older images would refuse the flag. */}}
{{- $env := list (dict "name" "WARDMESH_BACKUP_MAX_AGE" "value" $maxAge) }}
{{- $first := list (dict "name" "save" "args" (concat (list "snapshot" "save" (printf "/backup/installed.%s" $suffix)) $options)) }}
{{- $pod := include "wardmesh-aggregator.client" (dict "chart" . "steps" $first "claim" $claim "tokenSecret" .Values.jobSecret) }}
---
# A WaitForFirstConsumer claim stays pending until a pod uses it, and `helm install --wait` waits for the claim.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-first-{{ $pod | sha256sum | trunc 8 }}
  labels: {{- include "wardmesh-aggregator.labels" . | nindent 4 }}
spec:
  # Retries for about an hour, until the cluster is initialised.
  backoffLimit: 16
  template: {{- $pod | nindent 4 }}
{{- if .Values.backup.archive }}
{{- $half := .Values.backup.size | trimSuffix "Gi" | int64 | mul 536870912 }}
{{- $options = concat $options (list "--archive" "/backup/events" "--archive-max-bytes" (toString $half)) }}
{{- end }}
{{- range $file, $schedule := .Values.backup.schedules }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-{{ $file }}
  labels: {{- include "wardmesh-aggregator.labels" $ | nindent 4 }}
spec:
  schedule: {{ $schedule | quote }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 4
      {{- $steps := list (dict "name" "save" "args" (concat (list "snapshot" "save" (printf "/backup/%s.%s" $file $suffix)) $options) "env" $env) }}
      template: {{- include "wardmesh-aggregator.client" (dict "chart" $ "steps" $steps "claim" $claim "tokenSecret" $.Values.jobSecret) | nindent 8 }}
{{- end }}
{{- end }}
