# embedded, postgres or fdb. Changing it moves no data: see "coffer store copy --help".
engine: embedded

# Required. Build it from deploy/Dockerfile, or from deploy/fdb/Dockerfile for fdb.
image: ""
imagePullSecrets: []

# The number of nodes. 0 selects one for embedded, and otherwise three.
replicas: 0
# How many of the first pods elect the leader; the others only serve. 0 selects all of 1, 5 or 7 replicas, and
# otherwise three. A different number of voters restarts the nodes, so set it to 3 or 5 to scale without restarts.
voters: 0
# Whether nodes must be spread evenly over zones. Set it to false if machines have no zone label.
requireZones: true

# Has tls.crt and tls.key for RELEASE.NAMESPACE.svc. With postgres or fdb, it also has ca.crt, and the
# certificate also covers *.RELEASE-nodes and allows client authentication.
tlsSecret: coffer-tls
# Has tokens.yaml.
tokensSecret: coffer-tokens

postgres:
  # The secret, and its key, that holds postgres://USER:PASSWORD@HOST/DATABASE.
  secret: coffer-postgres
  key: uri

fdb:
  # Has the key cluster-file. FoundationDB's operator maintains it.
  configMap: coffer-fdb-config

# A PodMonitor for the Prometheus Operator. It replaces the pods' prometheus.io annotations, which cannot
# supply the token that /metrics requires.
podMonitor:
  # The secret whose key "token" holds a token with the role monitor. Empty creates no PodMonitor.
  tokenSecret: ""
  # The secret whose ca.crt verifies the nodes. Empty selects tlsSecret.
  caSecret: ""
  # The labels by which your Prometheus selects monitors.
  labels: {}

# Each node's volume. Without a size, it has that of base/node.yaml; 1Gi is enough for postgres and fdb.
storage:
  size: ""
  class: ""

# Settings to merge into coffer.yaml, such as {backup: {files: "s3://ledger/snapshots", continuous: true}}.
config: {}

# For the nodes' service account, such as the cloud role that grants access to S3.
serviceAccountAnnotations: {}

# Additional variables and volumes, such as a database's CA certificate.
env: []
volumes: []
volumeMounts: []

# Fields to merge into the container, such as resources, and into the pod's spec, such as nodeSelector,
# tolerations or topologySpreadConstraints. Lists are replaced.
container: {}
pod: {}
