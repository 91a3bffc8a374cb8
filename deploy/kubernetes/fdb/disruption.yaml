# Leader election requires a majority of the voting nodes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coffer
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: coffer}
