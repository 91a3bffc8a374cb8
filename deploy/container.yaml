# Configuration of a node in a container; omitted settings have their defaults (coffer serve
# --print-config). Mount your own over it, or set COFFER_… variables.
#
# The node listens on a non-loopback address, so it starts only with TLS and tokens, or
# with COFFER_INSECURE=true if the port is published only on the host's loopback address.
listen: 0.0.0.0:7420
# For the health check, which must work even when clients use all connections.
operator_listen: 127.0.0.1:7419
store: /var/lib/coffer/store
node_id: coffer
log:
  format: json
# "docker stop" waits for 10 seconds.
shutdown:
  timeout: 8s
