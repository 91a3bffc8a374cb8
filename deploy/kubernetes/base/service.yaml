apiVersion: v1
kind: Service
metadata:
  name: coffer
spec:
  ports:
    - {name: api, port: 7420, targetPort: api}
---
# Gives each node a stable DNS name for its peers.
apiVersion: v1
kind: Service
metadata:
  name: coffer-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - {name: api, port: 7420, targetPort: api}
