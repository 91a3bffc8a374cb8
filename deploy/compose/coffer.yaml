# Configuration of the nodes in compose.yaml; omitted settings have their defaults
# (coffer serve --print-config).
listen: 0.0.0.0:7420
# For the health check in compose.yaml, which must work even when clients
# use all connections.
operator_listen: 127.0.0.1:7419
# The port is published only on the host's loopback address. If you publish it
# elsewhere, set tls.cert_file, tls.key_file and tokens instead.
insecure: true
store: fdb:/var/lib/coffer/fdb.cluster
# The nodes elect a leader, which runs the scanners. Their traffic is unencrypted
# because the container network is private.
cluster:
  peers: coffer1=coffer1:7421,coffer2=coffer2:7421,coffer3=coffer3:7421
  raft_listen: 0.0.0.0:7421
  data_dir: /var/lib/coffer/raft
  # The nodes also share buckets; compose.yaml sets advertise for each.
log:
  level: info
  format: json
shutdown:
  delay: 2s
  timeout: 20s
