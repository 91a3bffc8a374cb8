# Three nodes on the cluster coffer-fdb, which the FoundationDB Kubernetes operator
# manages. The image is built from deploy/fdb/Dockerfile.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - disruption.yaml
configMapGenerator:
  - name: coffer
    behavior: replace
    files: [coffer.yaml]
images:
  - name: coffer
    newTag: fdb
patches:
  - path: nodes.yaml
  - target: {kind: StatefulSet, name: coffer}
    patch: |
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 1Gi}
