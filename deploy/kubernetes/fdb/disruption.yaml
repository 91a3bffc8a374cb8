# Leader election requires two of the three nodes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coffer
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: coffer}
