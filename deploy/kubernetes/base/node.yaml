apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coffer
spec:
  # The embedded store belongs to one process. Multiple nodes require FoundationDB or PostgreSQL.
  replicas: 1
  serviceName: coffer-nodes
  template:
    metadata:
      # The scrape job must add a token with the role monitor: see docs/operate/alerts.md.
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/scheme: https
        prometheus.io/port: "7419"
        prometheus.io/path: /metrics
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Longer than shutdown.delay and shutdown.timeout together.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 7420
        runAsGroup: 7420
        fsGroup: 7420
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: coffer
          image: coffer
          args: [serve, --config, /etc/coffer/coffer.yaml]
          ports:
            - {name: api, containerPort: 7420}
            - {name: operators, containerPort: 7419}
          # Startup completes once the store has recovered, which takes longer after a crash.
          startupProbe:
            httpGet: {scheme: HTTPS, port: operators, path: /healthz}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {scheme: HTTPS, port: operators, path: /healthz}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {scheme: HTTPS, port: operators, path: /readyz}
            # A node that says it is not ready leaves the Service at once. A slow one gets time to answer.
            periodSeconds: 1
            failureThreshold: 2
            timeoutSeconds: 4
          resources:
            requests: {cpu: "1", memory: 1Gi}
            # No CPU limit: a throttled node delays every client.
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/coffer}
            # Archive files are staged here before they go to S3.
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/coffer/coffer.yaml, subPath: coffer.yaml, readOnly: true}
            - {name: tls, mountPath: /etc/coffer/tls, readOnly: true}
            # Mount the directory rather than a subPath, so that the node sees updates to the secret.
            - {name: tokens, mountPath: /etc/coffer/tokens, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: coffer}
        - name: tls
          secret: {secretName: coffer-tls}
        - name: tokens
          secret: {secretName: coffer-tokens}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
