{{- if (.Values.certManager).enabled }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-self-signed
  labels: {{- include "coffer.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-ca
  labels: {{- include "coffer.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: Coffer nodes
  duration: 87600h
  # Nodes read their CA only when they start, so a renewed one must have the same key.
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  secretName: {{ .Release.Name }}-ca
  issuerRef:
    name: {{ .Release.Name }}-self-signed
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-ca
  labels: {{- include "coffer.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ .Release.Name }}-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "coffer.labels" . | nindent 4 }}
spec:
  commonName: {{ quote .Release.Name }}
  dnsNames: {{ include "coffer.tlsNames" . }}
  ipAddresses: [127.0.0.1]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  secretName: {{ quote .Values.tlsSecret }}
  issuerRef:
    name: {{ .Release.Name }}-ca
{{- end }}
