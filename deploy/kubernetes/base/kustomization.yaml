# One node with the embedded store. docs/operate/kubernetes.md lists the secrets that it needs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs: {app.kubernetes.io/name: coffer}
    includeSelectors: true
resources:
  - service.yaml
  - node.yaml
configMapGenerator:
  - name: coffer
    files: [coffer.yaml]
