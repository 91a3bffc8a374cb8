# /etc/coffer/coffer.yaml of a node on a FoundationDB cluster; what is not here
# has its default (coffer serve --print-config).
listen: 10.0.0.21:7420
# Health checks, metrics and operators have an address of their own, which answers
# also where callers have taken all connections.
operator_listen: 10.0.0.21:7419
tls:
  cert_file: /etc/coffer/tls/cert.pem
  key_file: /etc/coffer/tls/key.pem
# The token file; see docs/operate/access.md. Without it
# everybody may who reaches the address.
# tokens: /etc/coffer/tokens.yaml
store: fdb:/var/lib/coffer/fdb.cluster
# node_id is the host's name where it is not set; peers name each node by it.
cluster:
  peers: coffer1=10.0.0.21:7421,coffer2=10.0.0.22:7421,coffer3=10.0.0.23:7421
  data_dir: /var/lib/coffer/raft
  ca_file: /etc/coffer/tls/nodes-ca.pem
  # Where the other nodes reach this one, by a name that its certificate has.
  advertise: https://10.0.0.21:7420
log:
  format: json
shutdown:
  delay: 5s
  timeout: 20s
