{{- /*
  "helm upgrade --set image=NEW" resets every other value, which would turn three nodes on PostgreSQL into one node with
  an empty store. So an upgrade may change a guarded setting, but not omit it.
*/}}
{{- $name := .Release.Name }}
{{- $oldConfig := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "coffer.yaml" "" | fromYaml }}
{{- $oldNodes := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $old := include "coffer.guarded" (dict "config" $oldConfig "nodes" $oldNodes) | fromJson }}

{{- $newConfig := include "coffer.config" . | fromYaml }}
{{- $newNodes := include "coffer.nodes" . | fromYaml }}
{{- $new := include "coffer.guarded" (dict "config" $newConfig "nodes" $newNodes) | fromJson }}

{{- /* A move to another engine leaves the old store's address and backup behind. */}}
{{- $moves := (.Values.maintenance).args | join " " | hasPrefix "store copy " }}

{{- $dropped := list }}
{{- range $key, $description := $old }}
  {{- $anyEngine := regexMatch "^COFFER_(ARCHIVE|PRIVACY|CLUSTER)_" $key }}
  {{- $needed := and $description (or $anyEngine (not $moves)) }}
  {{- if and $needed (not (hasKey $new $key)) }}
    {{- $dropped = append $dropped $description }}
  {{- end }}
{{- end }}

{{- /* The consent names one revision, because --reuse-values carries it into all later upgrades. */}}
{{- $allowed := eq (int .Values.allowDropAtRevision) .Release.Revision }}
{{- if and .Release.IsUpgrade $dropped (not $allowed) }}
  {{- $problem := printf "this upgrade would drop %s." (sortAlpha $dropped | join ", ") }}
  {{- $keep := "Helm resets every value that an upgrade omits; to keep the release's values, add --reuse-values." }}
  {{- $drop := printf "To drop these on purpose, add --set allowDropAtRevision=%d" .Release.Revision }}
  {{- fail (cat $problem $keep $drop) }}
{{- end }}
