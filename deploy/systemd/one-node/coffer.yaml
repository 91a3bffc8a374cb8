# /etc/coffer/coffer.yaml of one node with the embedded store; omitted settings
# have their defaults (coffer serve --print-config).
listen: 0.0.0.0:7420
# Health checks, metrics and operators use a separate address, which stays
# reachable when clients use all connections.
operator_listen: 0.0.0.0:7419
tls:
  cert_file: /etc/coffer/cert.pem
  key_file: /etc/coffer/key.pem
tokens: /etc/coffer/tokens.yaml
store: embedded:/var/lib/coffer/store
backup:
  # A directory on another disk, which coffer.service must list in
  # ReadWritePaths, or s3://BUCKET/PREFIX.
  files: /mnt/backup/coffer
log:
  format: json
