# Omitted settings have their defaults (coffer serve --print-config).
listen: 0.0.0.0:7420
# Probes and Prometheus use a separate address, which stays reachable when clients
# use all connections.
operator_listen: 0.0.0.0:7419
store: /var/lib/coffer/store
tls:
  cert_file: /etc/coffer/tls/tls.crt
  key_file: /etc/coffer/tls/tls.key
tokens: /etc/coffer/tokens/tokens.yaml
log:
  format: json
shutdown:
  # Allows time for the pod to be removed from all Services.
  delay: 5s
  timeout: 20s
