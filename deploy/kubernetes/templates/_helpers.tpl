{{/* An upgrade with --reuse-values lacks the values that are newer than the installed chart, so templates allow their absence. */}}

{{- define "coffer.labels" -}}
app.kubernetes.io/name: coffer
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "coffer.replicas" }}
  {{- $embedded := eq .Values.engine "embedded" }}
  {{- if and $embedded (gt (int .Values.replicas) 1) }}
    {{- fail "the embedded store belongs to one node; for more replicas, set engine to postgres or fdb" }}
  {{- end }}
  {{- int .Values.replicas | default (ternary 1 3 $embedded) }}
{{- end }}

{{/* Without the value, the sizes that earlier charts allowed keep their voters. */}}
{{- define "coffer.voters" }}
  {{- $replicas := include "coffer.replicas" . | int }}
  {{- $allVote := has $replicas (list 1 5 7) }}
  {{- $voters := int .Values.voters | default (ternary $replicas 3 $allVote) }}
  {{- if le (mul 2 $replicas) $voters }}
    {{- fail "replicas must be more than half of voters" }}
  {{- end }}
  {{- $voters }}
{{- end }}

{{/* The nodes' coffer.yaml. */}}
{{- define "coffer.config" }}
  {{- $name := .Release.Name }}
  {{- $config := .Files.Get "base/coffer.yaml" | fromYaml }}
  {{- if ne .Values.engine "embedded" }}
    {{- $config = .Files.Get "fdb/coffer.yaml" | fromYaml }}
    {{- $port := splitList ":" $config.cluster.raft_listen | last }}
    {{- $peers := list }}
    {{- range include "coffer.voters" . | int | until }}
      {{- $peers = append $peers (printf "%s-%d=%s-%d.%s-nodes:%s" $name . $name . $name $port) }}
    {{- end }}
    {{- $_ := set $config.cluster "peers" (join "," $peers) }}
  {{- end }}
  {{- if eq .Values.engine "postgres" }}
    {{- $_ := unset $config "store" }}
  {{- end }}
  {{- mergeOverwrite $config .Values.config | toYaml }}
{{- end }}

{{/* The names by which callers, peers and "kubectl port-forward" reach a node. */}}
{{- define "coffer.tlsNames" }}
  {{- $name := .Release.Name }}
  {{- $service := print $name "." .Release.Namespace }}
  {{- $names := list $name $service (print $service ".svc") (print $service ".svc.cluster.local") (print "*." $name "-nodes") "localhost" }}
  {{- concat $names (.Values.tlsNames | default list) | toJson }}
{{- end }}

{{/* A hook is no part of the release, so no upgrade, rollback or uninstall touches what it has made. */}}
{{- define "coffer.generated" -}}
labels: {{- include "coffer.labels" . | nindent 2 }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  coffer/generated-for: {{ quote .Release.Name }}
{{- end }}
