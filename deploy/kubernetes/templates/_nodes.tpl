{{/* The StatefulSet. The Job for maintenance takes its pod from it too. */}}
{{- define "coffer.nodes" }}
{{- $name := .Release.Name }}
{{- $peerService := print $name "-nodes" }}
{{- $labels := include "coffer.labels" . | fromYaml }}
{{- $image := required "image is required: build deploy/Dockerfile and push it to your registry" .Values.image }}
{{- $set := .Files.Get "base/node.yaml" | fromYaml }}
{{- $metadata := $set.spec.template.metadata }}
{{- $pod := $set.spec.template.spec }}
{{- $node := first $pod.containers }}
{{- $claim := (first $set.spec.volumeClaimTemplates).spec }}
{{- $env := list }}

{{- /* Names and labels. */}}
{{- $_ := set $set "metadata" (dict "name" $name "labels" $labels) }}
{{- $_ = set $set.spec "serviceName" $peerService }}
{{- $_ = set $set.spec "selector" (dict "matchLabels" $labels) }}
{{- $_ = set $metadata "labels" (deepCopy $labels) }}
{{- $_ = set $pod "serviceAccountName" $name }}

{{- /* Beside a PodMonitor, the annotations would add a second target that has no token. */}}
{{- if (.Values.podMonitor).tokenSecret }}{{ $_ = set $metadata "annotations" dict }}{{ end }}

{{- /* A pod in a failed zone must not hold up the others. New settings restart the nodes one by one. */}}
{{- $_ = set $set.spec "podManagementPolicy" "Parallel" }}
{{- $_ = set $metadata.annotations "checksum/config" (include "coffer.config" . | sha256sum) }}

{{- /* The engine. */}}
{{- $cluster := (.Files.Get "fdb/nodes.yaml" | replace "coffer-nodes" $peerService | fromYaml).spec.template.spec }}
{{- if ne .Values.engine "embedded" }}
  {{- $env = (first $cluster.containers).env }}
  {{- $_ = set $node "ports" (concat $node.ports (first $cluster.containers).ports) }}
  {{- range $cluster.topologySpreadConstraints }}
    {{- $_ = set .labelSelector "matchLabels" $labels }}
    {{- if and $.Values.requireZones (hasSuffix "/zone" .topologyKey) }}
      {{- $_ = set . "whenUnsatisfiable" "DoNotSchedule" }}
    {{- end }}
  {{- end }}
  {{- $_ = set $pod "topologySpreadConstraints" $cluster.topologySpreadConstraints }}
{{- end }}
{{- if eq .Values.engine "postgres" }}
  {{- $secret := dict "name" .Values.postgres.secret "key" .Values.postgres.key }}
  {{- with .Values.postgres.uri }}
    {{- $secret = dict "name" (print $name "-store") "key" "uri" }}
    {{- $_ = set $metadata.annotations "checksum/store" (sha256sum .) }}
  {{- end }}
  {{- $env = append $env (dict "name" "COFFER_STORE" "valueFrom" (dict "secretKeyRef" $secret)) }}
{{- else if eq .Values.engine "fdb" }}
  {{- $_ = set (first $cluster.initContainers) "image" $image }}
  {{- $_ = set (first $cluster.volumes).configMap "name" .Values.fdb.configMap }}
  {{- with .Values.fdb.connectionString }}
    {{- $_ = set (first $cluster.volumes).configMap "name" (print $name "-store") }}
    {{- $_ = set $metadata.annotations "checksum/store" (sha256sum .) }}
  {{- end }}
  {{- $_ = set $pod "initContainers" $cluster.initContainers }}
  {{- $_ = set $pod "volumes" (concat $pod.volumes $cluster.volumes) }}

  {{- with .Values.fdb.nextClientImage }}
    {{- $mount := dict "name" "fdb-client" "mountPath" "/var/lib/fdb-client" }}
    {{- $copier := dict "name" $mount.name "image" . "securityContext" $node.securityContext "volumeMounts" (list $mount) }}
    {{- $_ = set $copier "command" (list "cp" "-f" "/usr/lib/libfdb_c.so" (print $mount.mountPath "/libfdb_c_next.so")) }}
    {{- $_ = set $pod "initContainers" (append $pod.initContainers $copier) }}
    {{- $_ = set $pod "volumes" (append $pod.volumes (dict "name" $mount.name "emptyDir" dict)) }}
    {{- $_ = set $node "volumeMounts" (append $node.volumeMounts (merge (dict "readOnly" true) $mount)) }}
    {{- $env = append $env (dict "name" "FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY" "value" $mount.mountPath) }}
  {{- end }}
{{- end }}

{{- /* The other values. */}}
{{- range $pod.volumes }}
  {{- if eq .name "config" }}{{ $_ = set .configMap "name" $name }}{{ end }}
  {{- if eq .name "tls" }}{{ $_ = set .secret "secretName" $.Values.tlsSecret }}{{ end }}
  {{- if eq .name "tokens" }}{{ $_ = set .secret "secretName" $.Values.tokensSecret }}{{ end }}
{{- end }}
{{- with .Values.storage.size }}{{ $_ = set $claim.resources.requests "storage" . }}{{ end }}
{{- with .Values.storage.class }}{{ $_ = set $claim "storageClassName" . }}{{ end }}
{{- with .Values.imagePullSecrets }}{{ $_ = set $pod "imagePullSecrets" . }}{{ end }}
{{- with concat $env .Values.env }}{{ $_ = set $node "env" . }}{{ end }}
{{- $_ = set $set.spec "replicas" (include "coffer.replicas" . | int) }}
{{- $_ = set $node "image" $image }}
{{- $_ = set $node "volumeMounts" (concat $node.volumeMounts .Values.volumeMounts) }}
{{- $_ = set $pod "volumes" (concat $pod.volumes .Values.volumes) }}
{{- range $key, $value := .Values.podAnnotations }}
  {{- $_ = set $metadata.annotations $key (ternary $value (toJson $value) (kindIs "string" $value)) }}
  {{- if kindIs "invalid" $value }}{{ $_ = unset $metadata.annotations $key }}{{ end }}
{{- end }}
{{- range $key, $value := .Values.podLabels }}{{ $_ = merge $metadata.labels (dict $key (toString $value)) }}{{ end }}
{{- with .Values.resources }}{{ $_ = set $node "resources" . }}{{ end }}
{{- with .Values.nodeSelector }}{{ $_ = set $pod "nodeSelector" . }}{{ end }}
{{- with .Values.tolerations }}{{ $_ = set $pod "tolerations" . }}{{ end }}
{{- with .Values.affinity }}{{ $_ = set $pod "affinity" . }}{{ end }}
{{- $_ = mergeOverwrite $node .Values.container }}
{{- $_ = mergeOverwrite $pod .Values.pod }}
{{ toYaml $set }}
{{- end }}
