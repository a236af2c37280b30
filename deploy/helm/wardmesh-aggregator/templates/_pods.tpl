{{/* What pods have in common: the nodes', and those that run commands of `wardmesh`. */}}

{{- define "wardmesh-aggregator.pod" -}}
automountServiceAccountToken: false
# Variables for each Service of the namespace could be taken for settings.
enableServiceLinks: false
{{- with .Values.serviceAccount }}
serviceAccountName: {{ . }}
{{- end }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Nodes on machines, and zones, of their own. */}}
{{- define "wardmesh-aggregator.placement" -}}
{{- $nodes := dict "matchLabels" (include "wardmesh-aggregator.selectorLabels" . | fromYaml) -}}
{{- $others := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $nodes -}}
topologySpreadConstraints:
{{- with .Values.topologySpreadConstraints }}
  {{- toYaml . | nindent 2 }}
{{- else }}
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {{- toYaml $nodes | nindent 6 }}
{{- end }}
{{- if eq .Values.antiAffinity "required" }}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution: {{- list $others | toYaml | nindent 6 }}
{{- else if eq .Values.antiAffinity "preferred" }}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm: {{- toYaml $others | nindent 10 }}
{{- end }}
{{- end }}

{{/*
A pod template that runs `wardmesh` with the token in `tokenSecret`, by default the admin token. `steps` run in order,
each with `name`, `server`, `args` and `env`. A `claim` is mounted at /backup.
*/}}
{{- define "wardmesh-aggregator.client" -}}
{{- $chart := .chart -}}
metadata:
  labels: {{- include "wardmesh-aggregator.clientLabels" $chart | nindent 4 }}
spec:
  {{- include "wardmesh-aggregator.pod" $chart | nindent 2 }}
  restartPolicy: {{ .restartPolicy | default "OnFailure" }}
  {{- with initial .steps }}
  initContainers:
    {{- range . }}{{ include "wardmesh-aggregator.step" (dict "chart" $chart "step" .) | nindent 4 }}{{ end }}
  {{- end }}
  containers:
    {{- include "wardmesh-aggregator.step" (dict "chart" $chart "step" (last .steps) "claim" .claim) | nindent 4 }}
  volumes:
    - name: credentials
      projected:
        defaultMode: 0440
        sources:
          - secret:
              name: {{ include "wardmesh-aggregator.apiSecret" $chart }}
              items: [{key: ca.crt, path: ca.crt}]
              {{- if .optionalSecrets }}
              optional: true
              {{- end }}
          - secret:
              name: {{ .tokenSecret | default (include "wardmesh-aggregator.adminSecret" $chart) }}
              items: [{key: token, path: token}]
              {{- if .optionalSecrets }}
              optional: true
              {{- end }}
    {{- with .claim }}
    - name: backup
      persistentVolumeClaim: {claimName: {{ . }}}
    {{- end }}
{{- end }}

{{- define "wardmesh-aggregator.step" -}}
- name: {{ .step.name }}
  image: {{ include "wardmesh-aggregator.image" .chart }}
  imagePullPolicy: {{ .chart.Values.image.pullPolicy }}
  command: [/wardmesh]
  args: {{- toYaml .step.args | nindent 4 }}
  env:
    - name: WARDMESH_SERVER
      value: {{ .step.server | default (include "wardmesh-aggregator.server" .chart) }}
    {{- if not (has "--secrets" .step.args) }}
    - name: WARDMESH_CA
      value: /run/secrets/wardmesh/ca.crt
    - name: WARDMESH_TOKEN_FILE
      value: /run/secrets/wardmesh/token
    {{- end }}
    {{- with .step.env }}{{ toYaml . | nindent 4 }}{{ end }}
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}
  securityContext: {{- toYaml .chart.Values.securityContext | nindent 4 }}
  volumeMounts:
    - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
    {{- if .claim }}
    - {name: backup, mountPath: /backup}
    {{- end }}
{{- end }}
