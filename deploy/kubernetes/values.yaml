# embedded, postgres or fdb. Changing it moves no data: see "coffer store copy --help".
engine: embedded

# Required. Build deploy/Dockerfile, or deploy/fdb/Dockerfile for the engine fdb, and push it to your registry.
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
# Whether Helm makes those two secrets if they do not exist. It never changes or deletes them, and makes none where it
# only renders, as under Argo CD.
generateSecrets: true
certManager:
  # Whether cert-manager makes and renews tlsSecret, with a CA that signs nothing else.
  enabled: false
# Further DNS names, not IP addresses, for a certificate that Helm or cert-manager makes, such as that of a load balancer.
tlsNames: []

postgres:
  # postgres://USER:PASSWORD@HOST/DATABASE, for a secret that the chart makes. Empty selects your own secret below.
  uri: ""
  # The secret, and its key, that holds postgres://USER:PASSWORD@HOST/DATABASE.
  # For a CloudNativePG cluster named db, that secret is db-app.
  secret: coffer-postgres
  key: uri

fdb:
  # The content of the cluster file, for a cluster outside Kubernetes. Empty selects configMap.
  connectionString: ""
  # Has the key cluster-file. FoundationDB's operator maintains it.
  configMap: coffer-fdb-config
  # During an upgrade of FoundationDB, an image with the new version's /usr/lib/libfdb_c.so, such as
  # foundationdb/foundationdb:VERSION. The nodes load that library beside their own.
  nextClientImage: ""

# The Service for callers.
service:
  type: ClusterIP
  port: 7420
  # 0 lets Kubernetes choose.
  nodePort: 0
  annotations: {}

# The nodes speak only HTTPS, so tell your controller to use that for the backend.
ingress:
  enabled: false
  className: ""
  annotations: {}
  # For example [{host: ledger.example.com, paths: [{path: /, pathType: Prefix}]}]. That path is the default.
  hosts: []
  tls: []

maintenance:
  # Stops all nodes, and keeps their volumes.
  enabled: false
  # Once they have stopped, a command for "helm upgrade" to run as a Job with the first node's volume and variables,
  # such as [store, copy, /var/lib/coffer/store, $(COFFER_STORE)].
  args: []

# The chart refuses an upgrade that omits the release's engine, the address of its store, or settings such as those of
# its backup. To drop them on purpose, set this to the revision that the refusal names. It has no effect on later upgrades.
allowDropAtRevision: 0

# A PodMonitor for the Prometheus Operator. It replaces the pods' prometheus.io annotations, which cannot
# supply the token that /metrics requires. Without the operator, add authorization to the job that discovers the pods.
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

# Settings to merge into coffer.yaml, such as {backup: {files: "s3://ledger/snapshots"}}.
config: {}

# For the nodes' service account, such as the cloud role that grants access to S3.
serviceAccountAnnotations: {}

# Additional variables and volumes, such as a database's CA certificate.
env: []
volumes: []
volumeMounts: []

podAnnotations: {}
podLabels: {}
# Replaces the default, which requests one core and 1Gi, and limits the memory to 1Gi.
resources: {}
nodeSelector: {}
tolerations: []
affinity: {}

# Other fields to merge into the container, such as envFrom, and into the pod's spec, such as
# topologySpreadConstraints. Lists are replaced.
container: {}
pod: {}
