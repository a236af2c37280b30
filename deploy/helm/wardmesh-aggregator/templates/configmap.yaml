{{- include "wardmesh-aggregator.validate" . -}}
{{- include "wardmesh-aggregator.keepQuorum" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "wardmesh-aggregator.fullname" . }}
  labels: {{- include "wardmesh-aggregator.labels" . | nindent 4 }}
data:
  aggregator.toml: |
    {{- include "wardmesh-aggregator.configFile" . | trim | nindent 4 }}
  {{- range $side, $authorities := .Values.tls.trusted }}
  {{- with $authorities }}
  {{ $side }}-trusted.pem: | {{- nindent 4 . }}
  {{- end }}
  {{- end }}
