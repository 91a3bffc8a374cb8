{{- if .Values.generateSecrets }}
{{- $namespace := .Release.Namespace }}
{{- $tls := lookup "v1" "Secret" $namespace .Values.tlsSecret }}
{{- $tokens := lookup "v1" "Secret" $namespace .Values.tokensSecret }}

{{- /* Without a cluster, every secret seems to be missing, and each rendering would replace it. Even an empty list has a kind. */}}
{{- $seesCluster := (lookup "v1" "ServiceAccount" $namespace "").kind }}

{{- $owner := dig "metadata" "annotations" "coffer/generated-for" .Release.Name $tls }}
{{- if ne $owner .Release.Name }}
  {{- fail (printf "the secret %s was made for the release %s; set tlsSecret and tokensSecret to other names" .Values.tlsSecret $owner) }}
{{- end }}

{{- if and $seesCluster (not $tls) (not (.Values.certManager).enabled) }}
  {{- /* The CA's key is dropped, because whoever has a certificate from it can act as a node. */}}
  {{- $ca := genCAWithKey "Coffer nodes" 3650 (genPrivateKey "ecdsa") }}
  {{- $cert := genSignedCertWithKey .Release.Name (list "127.0.0.1") (include "coffer.tlsNames" . | fromJsonArray) 3650 $ca (genPrivateKey "ecdsa") }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ quote .Values.tlsSecret }}
  {{- include "coffer.generated" . | nindent 2 }}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $cert.Cert }}
  tls.key: {{ b64enc $cert.Key }}
{{- end }}

{{- if and $seesCluster (not $tokens) }}
  {{- $secret := randAlphaNum 43 }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ quote .Values.tokensSecret }}
  {{- include "coffer.generated" . | nindent 2 }}
stringData:
  tokens.yaml: |
    tokens:
      - id: operator
        tenant: "*"
        roles: [operator]
        sha256: {{ sha256sum $secret | quote }}
---
# No pod mounts the token itself.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Values.tokensSecret }}-operator
  {{- include "coffer.generated" . | nindent 2 }}
stringData:
  token: coffer_operator_{{ $secret }}
{{- end }}
{{- end }}
