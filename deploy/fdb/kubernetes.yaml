# A cluster for FoundationDB's Kubernetes operator, which publishes its cluster file in the ConfigMap coffer-fdb-config.
# It needs machines in three zones, keeps each key in two of them, and survives the loss of one zone.
# Add storage processes as the load grows. docs/operate/kubernetes.md has the commands that go with this file.
apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBCluster
metadata:
  name: coffer-fdb
spec:
  version: 7.3.79
  # Only this type of image can read the labels of its machine.
  imageType: unified
  faultDomain: {key: topology.kubernetes.io/zone, valueFrom: $NODE_LABEL_TOPOLOGY_KUBERNETES_IO_ZONE}
  databaseConfiguration: {redundancy_mode: double, storage_engine: ssd-2}
  processCounts: {storage: 3, log: 4, stateless: 3}
  processes:
    general:
      podTemplate:
        spec:
          serviceAccountName: coffer-fdb
          # The group of the image's user, who must be able to write to the volume.
          securityContext: {fsGroup: 4059}
          # Each class of process must be in every zone. The operator alone would only prefer that.
          topologySpreadConstraints:
            - topologyKey: topology.kubernetes.io/zone
              maxSkew: 1
              minDomains: 3
              whenUnsatisfiable: DoNotSchedule
              labelSelector:
                matchLabels: {foundationdb.org/fdb-cluster-name: coffer-fdb}
              matchLabelKeys: [foundationdb.org/fdb-process-class]
          containers:
            - name: foundationdb
              env: [{name: ENABLE_NODE_WATCH, value: "true"}]
              resources:
                requests: {cpu: "1", memory: 8Gi}
                limits: {memory: 8Gi}
      volumeClaimTemplate:
        spec:
          resources:
            requests: {storage: 128Gi}
---
# The operator creates no disruption budget. Two machines can be in two zones and hold both copies of a key, or two of
# the three coordinators. So drains evict one pod at a time, whatever its class.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coffer-fdb
spec:
  # The sum of processCounts, minus 1. Kubernetes cannot ask the operator for that sum, so maxUnavailable does not work.
  minAvailable: 9
  selector:
    matchLabels: {foundationdb.org/fdb-cluster-name: coffer-fdb}
    matchExpressions: [{key: foundationdb.org/fdb-process-class, operator: Exists}]
---
# Whoever can connect to FoundationDB can change the ledger.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coffer-fdb
spec:
  podSelector:
    matchLabels: {foundationdb.org/fdb-cluster-name: coffer-fdb}
  ingress:
    - from: [{podSelector: {}}] # this namespace, which also has the operator
---
# Each process reports to the operator through the annotations of its pod.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: coffer-fdb
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: coffer-fdb
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get, list, patch, update, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: coffer-fdb
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: coffer-fdb}
subjects: [{kind: ServiceAccount, name: coffer-fdb}]
---
# Each process reads the zone of its machine. The binding must name your namespace, so it is not in this file.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: coffer-fdb
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
---
# The agents that perform backups and restores. They start once the secret coffer-fdb-backup exists.
apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBBackup
metadata:
  name: coffer-fdb
spec:
  version: 7.3.79
  imageType: unified
  clusterName: coffer-fdb
  agentCount: 2
  # You start the backup. After a loss, the operator would back up the new, empty cluster to the old cluster's URL.
  backupType: unmanaged
  podTemplateSpec:
    spec:
      containers:
        - name: foundationdb
          env:
            - {name: FDB_BLOB_CREDENTIALS, value: /etc/backup/credentials.json}
            - {name: FDB_TLS_CA_FILE, value: /etc/backup/blob-ca.crt}
            - {name: FDB_TLS_CERTIFICATE_FILE, value: /etc/backup/agent.crt}
            - {name: FDB_TLS_KEY_FILE, value: /etc/backup/agent.key}
          volumeMounts: [{name: backup, mountPath: /etc/backup, readOnly: true}]
      volumes: [{name: backup, secret: {secretName: coffer-fdb-backup}}]
---
# Deletes backup data after ten days, provided that every moment of the last seven days stays restorable.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: coffer-fdb-expire
spec:
  schedule: 30 3 * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsUser: 4059, runAsGroup: 4059}
          containers:
            - name: expire
              image: foundationdb/foundationdb:7.3.79
              command: [fdbbackup, expire, -d, $(BACKUP_URL), --delete-before-days, "10", --min-restorable-days, "7"]
              env:
                - {name: BACKUP_URL, valueFrom: {secretKeyRef: {name: coffer-fdb-backup, key: url}}}
                - {name: FDB_BLOB_CREDENTIALS, value: /etc/backup/credentials.json}
                - {name: FDB_TLS_CA_FILE, value: /etc/backup/blob-ca.crt}
                - {name: FDB_TLS_CERTIFICATE_FILE, value: /etc/backup/agent.crt}
                - {name: FDB_TLS_KEY_FILE, value: /etc/backup/agent.key}
              volumeMounts: [{name: backup, mountPath: /etc/backup, readOnly: true}]
          volumes: [{name: backup, secret: {secretName: coffer-fdb-backup}}]
