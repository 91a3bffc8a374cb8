# A cluster for FoundationDB's Kubernetes operator, which publishes its cluster file in the ConfigMap coffer-fdb-config.
# It keeps two copies of the data, and needs four machines. Add storage processes as the load grows.
apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBCluster
metadata:
  name: coffer-fdb
spec:
  version: 7.3.79
  databaseConfiguration: {redundancy_mode: double, storage_engine: ssd-2}
  processCounts: {storage: 3, log: 4, stateless: 3}
  processes:
    general:
      podTemplate:
        spec:
          serviceAccountName: coffer-fdb
          # The group of the image's user, who must be able to write to the volume.
          securityContext: {fsGroup: 4059}
          containers:
            - name: foundationdb
              resources:
                requests: {cpu: "1", memory: 8Gi}
                limits: {memory: 8Gi}
      volumeClaimTemplate:
        spec:
          resources:
            requests: {storage: 128Gi}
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
