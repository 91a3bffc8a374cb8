{{- if and (eq .Values.engine "postgres") .Values.postgres.uri }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-store
  labels: {{- include "coffer.labels" . | nindent 4 }}
data:
  uri: {{ trim .Values.postgres.uri | b64enc }}
{{- else if and (eq .Values.engine "fdb") .Values.fdb.connectionString }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-store
  labels: {{- include "coffer.labels" . | nindent 4 }}
data:
  cluster-file: {{ quote .Values.fdb.connectionString }}
{{- else if and (eq .Values.engine "embedded") (or (.Values.postgres).uri (.Values.fdb).connectionString) }}
  {{- fail "the embedded store would ignore the database's address; also set engine to postgres or fdb" }}
{{- end }}
