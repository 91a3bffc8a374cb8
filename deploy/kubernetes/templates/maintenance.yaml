{{- if (.Values.maintenance).args }}
  {{- if not .Values.maintenance.enabled }}
    {{- fail "maintenance.args requires maintenance.enabled; to start the nodes again, remove both" }}
  {{- end }}
  {{- if dig "status" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
    {{- fail "nodes are still running: upgrade with maintenance.enabled alone, and wait until their pods are gone" }}
  {{- end }}

  {{- $template := (include "coffer.nodes" . | fromYaml).spec.template }}
  {{- $pod := omit $template.spec "topologySpreadConstraints" }}
  {{- $container := omit (first $pod.containers) "ports" "startupProbe" "livenessProbe" "readinessProbe" }}
  {{- $data := dict "name" "data" "persistentVolumeClaim" (dict "claimName" (printf "data-%s-0" .Release.Name)) }}
  {{- $_ := set $container "args" (toStrings .Values.maintenance.args) }}
  {{- $_ = set $pod "containers" (list $container) }}
  {{- $_ = set $pod "volumes" (append $pod.volumes $data) }}
  {{- $_ = set $pod "restartPolicy" "Never" }}
  {{- $_ = set $template "spec" $pod }}

  {{- /* Neither the Services nor Prometheus may take the pod for a node. */}}
  {{- $_ = set $template.metadata.labels "app.kubernetes.io/name" "coffer-maintenance" }}
  {{- $_ = unset $template.metadata.annotations "prometheus.io/scrape" }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-maintenance
  labels: {{- include "coffer.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-upgrade
spec:
  backoffLimit: 0
  template: {{- toYaml $template | nindent 4 }}
{{- end }}
