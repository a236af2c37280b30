{{/*
Refuses an upgrade that could cost the quorum. With `podManagementPolicy: Parallel`, Kubernetes restarts the highest pod
although a lower one is down. Without a quorum there is none to lose.
*/}}
{{- define "wardmesh-aggregator.keepQuorum" -}}
{{- $name := include "wardmesh-aggregator.fullname" . -}}
{{- $set := dict -}}
{{- if and .Release.IsUpgrade (ne (int .Values.repairRevision) .Release.Revision) -}}
  {{- $set = lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- end -}}
{{- $nodes := dig "spec" "replicas" 0 $set | int -}}
{{- $ready := dig "status" "readyReplicas" 0 $set | int -}}
{{- if and (lt $ready $nodes) (gt (mul $ready 2) $nodes) -}}
  {{- $highest := lookup "v1" "Pod" .Release.Namespace (printf "%s-%d" $name (sub $nodes 1)) -}}
  {{- $isHighestDown := not (empty $highest) -}}
  {{- range dig "status" "conditions" list $highest -}}
    {{- if and (eq .type "Ready") (eq .status "True") }}{{ $isHighestDown = false }}{{ end -}}
  {{- end -}}
  {{- if not (and $isHighestDown (eq (add $ready 1) $nodes)) -}}
    {{- fail (printf "\n\nOnly %d of %d nodes are ready, so restarting another could cost the quorum. Repair the pod first. If this upgrade is the repair, add --set repairRevision=%d.\n" $ready $nodes .Release.Revision) -}}
  {{- end -}}
{{- end -}}
{{- end }}
