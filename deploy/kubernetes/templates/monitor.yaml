{{- if (.Values.podMonitor).tokenSecret }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- merge (include "coffer.labels" . | fromYaml) (.Values.podMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "coffer.labels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: operators
      path: /metrics
      scheme: https
      authorization:
        credentials: {name: {{ quote .Values.podMonitor.tokenSecret }}, key: token}
      tlsConfig:
        serverName: {{ .Release.Name }}.{{ .Release.Namespace }}.svc
        ca:
          secret: {name: {{ .Values.podMonitor.caSecret | default .Values.tlsSecret | quote }}, key: ca.crt}
{{- end }}
