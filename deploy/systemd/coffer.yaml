# /etc/coffer/coffer.yaml of a node on a FoundationDB cluster; omitted settings
# have their defaults (coffer serve --print-config).
listen: 10.0.0.21:7420
# Health checks, metrics and operators use a separate address, which stays
# reachable when clients use all connections.
operator_listen: 10.0.0.21:7419
tls:
  cert_file: /etc/coffer/tls/cert.pem
  key_file: /etc/coffer/tls/key.pem
# See docs/operate/access.md.
tokens: /etc/coffer/tokens.yaml
store: fdb:/var/lib/coffer/fdb.cluster
# node_id defaults to the host name; peers lists the nodes by node_id.
cluster:
  peers: coffer1=10.0.0.21:7421,coffer2=10.0.0.22:7421,coffer3=10.0.0.23:7421
  data_dir: /var/lib/coffer/raft
  ca_file: /etc/coffer/tls/nodes-ca.pem
  # The URL at which other nodes reach this one. Its host must be in the certificate.
  advertise: https://10.0.0.21:7420
log:
  format: json
shutdown:
  delay: 5s
  timeout: 20s
