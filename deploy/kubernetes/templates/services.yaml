{{- $labels := include "coffer.labels" . | fromYaml }}
{{- range .Files.Get "base/service.yaml" | splitList "\n---" }}
  {{- $service := fromYaml . }}
  {{- $name := replace "coffer" $.Release.Name $service.metadata.name }}
  {{- $_ := set $service "metadata" (dict "name" $name "labels" $labels) }}
  {{- $_ = set $service.spec "selector" $labels }}
  {{- if eq $name $.Release.Name }}
    {{- with ($.Values.service).type }}{{ $_ = set $service.spec "type" . }}{{ end }}
    {{- with ($.Values.service).port }}{{ $_ = set (first $service.spec.ports) "port" . }}{{ end }}
    {{- with ($.Values.service).nodePort }}{{ $_ = set (first $service.spec.ports) "nodePort" . }}{{ end }}
    {{- with ($.Values.service).annotations }}{{ $_ = set $service.metadata "annotations" . }}{{ end }}
  {{- end }}
---
{{ toYaml $service }}
{{- end }}
