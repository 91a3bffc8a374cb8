{{/*
  The settings of a coffer.yaml (.config) and a StatefulSet (.nodes) that say where the ledger is, or that protect it.
  They are read from these objects because a chart cannot see the values of the installed release.

  The result maps each setting to its description, or to "" if it is turned off. A setting of the node has the name of
  its variable, so it may move between the values config and env.
*/}}
{{- define "coffer.guarded" }}
{{- $guarded := "^(COFFER_(STORE$|BACKUP_|ARCHIVE_|PRIVACY_KEY_FILE|CLUSTER_MAX_FORMAT)|PG|AWS_)" }}
{{- $pacing := "^COFFER_.*_(RATE|INTERVAL|CONTINUOUS)$" }}{{/* These only say how fast or how often. */}}
{{- $found := dict }}

{{- /* The file. */}}
{{- if (.config.cluster).raft_listen }}
  {{- $_ := set $found "engine" "engine" }}
{{- end }}
{{- $defaultStores := list "" "/var/lib/coffer/store" "fdb:/var/lib/coffer/fdb.cluster" }}
{{- if not (has (.config.store | default "") $defaultStores) }}
  {{- $_ := set $found "COFFER_STORE" "config.store" }}
{{- end }}
{{- range $section, $settings := pick .config "backup" "archive" "privacy" "cluster" }}
  {{- range $key, $value := $settings }}
    {{- $variable := printf "COFFER_%s_%s" $section $key | upper }}
    {{- if and (regexMatch $guarded $variable) (not (regexMatch $pacing $variable)) }}
      {{- $_ := set $found $variable (empty $value | ternary "" (printf "config.%s.%s" $section $key)) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* The pod. It is unknown while the StatefulSet is replaced for a larger volume. */}}
{{- with dig "spec" "template" "spec" dict .nodes }}
  {{- $node := first .containers }}
  {{- range $node.env }}
    {{- if and (regexMatch $guarded .name) (not (regexMatch $pacing .name)) }}
      {{- $_ := set $found .name (print "the variable " .name) }}
    {{- end }}

    {{- if eq .name "COFFER_STORE" }}
      {{- with (.valueFrom).secretKeyRef }}
        {{- if ne .name "coffer-postgres" }}{{ $_ := set $found "address" "postgres.uri or postgres.secret" }}{{ end }}
        {{- if ne .key "uri" }}{{ $_ := set $found "key" "postgres.key" }}{{ end }}
      {{- end }}
    {{- end }}
  {{- end }}

  {{- range .volumes }}
    {{- if and (eq .name "cluster-file") (ne (.configMap).name "coffer-fdb-config") }}
      {{- $_ := set $found "address" "fdb.connectionString or fdb.configMap" }}
    {{- end }}
  {{- end }}

  {{- /* Any of these can hold the store or its address. */}}
  {{- if $node.envFrom }}{{ $_ := set $found "envFrom" "container.envFrom" }}{{ end }}
  {{- if ne (join " " $node.args) "serve --config /etc/coffer/coffer.yaml" }}{{ $_ := set $found "args" "container.args" }}{{ end }}
  {{- range $node.volumeMounts }}
    {{- if not .readOnly }}{{ $_ := set $found .mountPath (print "the volume at " .mountPath) }}{{ end }}
  {{- end }}
{{- end }}

{{- toJson $found }}
{{- end }}
