{{- $set := include "coffer.nodes" . | fromYaml }}
{{- if (.Values.maintenance).enabled }}{{ $_ := set $set.spec "replicas" 0 }}{{ end }}
{{ toYaml $set }}
