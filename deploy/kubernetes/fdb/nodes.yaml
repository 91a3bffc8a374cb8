apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coffer
spec:
  replicas: 3
  template:
    spec:
      # Preferences, so that pods also start on machines without a zone.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: coffer}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: coffer}
      # The client library rewrites the cluster file when coordinators change, so each node
      # has its own writable copy. The operator publishes an empty file until it has chosen them.
      initContainers:
        - name: cluster-file
          image: coffer
          command:
            - sh
            - -ec
            - |
              until grep -qs @ "$1"; do
                echo "waiting for a connection string in $1"
                sleep 2
              done
              cp "$1" "$2"
            - cluster-file
          args: [/etc/foundationdb/cluster-file, /var/lib/coffer/fdb.cluster]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/coffer}
            - {name: cluster-file, mountPath: /etc/foundationdb, readOnly: true}
      containers:
        - name: coffer
          ports:
            - {name: raft, containerPort: 7421}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: COFFER_CLUSTER_ADVERTISE, value: "https://$(POD_NAME).coffer-nodes:7420"}
      volumes:
        - name: cluster-file
          configMap: {name: coffer-fdb-config}
