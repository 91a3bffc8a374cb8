# Omitted settings have their defaults (coffer serve --print-config).
listen: 0.0.0.0:7420
# Probes and Prometheus use a separate address, which stays reachable when clients
# use all connections.
operator_listen: 0.0.0.0:7419
store: fdb:/var/lib/coffer/fdb.cluster
tls:
  cert_file: /etc/coffer/tls/tls.crt
  key_file: /etc/coffer/tls/tls.key
tokens: /etc/coffer/tokens/tokens.yaml
# Nodes find each other by their DNS names in the Service coffer-nodes. A node's ID is
# its pod name, and nodes.yaml sets its cluster.advertise. Further pods serve without a vote.
cluster:
  peers: coffer-0=coffer-0.coffer-nodes:7421,coffer-1=coffer-1.coffer-nodes:7421,coffer-2=coffer-2.coffer-nodes:7421
  raft_listen: 0.0.0.0:7421
  data_dir: /var/lib/coffer/raft
  ca_file: /etc/coffer/tls/ca.crt
log:
  format: json
shutdown:
  # Allows time for the pod to be removed from all Services.
  delay: 5s
  timeout: 20s
