# Starts a Kubernetes control plane with five machines in three zones. The machines are only objects.
# shellcheck shell=bash disable=SC2154
export HOME=$tmp KUBECONFIG=$tmp/kubeconfig
unset "${!HELM_@}" "${!KUBERNETES_@}"
api=https://127.0.0.1:6443 token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >"$tmp/tokens.csv"
openssl ecparam -name prime256v1 -genkey -noout -out "$tmp/accounts.key"
cat >"$KUBECONFIG" <<EOF
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "$api", certificate-authority: "$tmp/apiserver.crt"}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
EOF
daemon etcd --data-dir "$tmp/etcd" --unsafe-no-fsync --listen-peer-urls http://127.0.0.1:2380 \
  --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
  --endpoint-reconciler-type none --cert-dir "$tmp" --token-auth-file "$tmp/tokens.csv" \
  --service-cluster-ip-range 10.0.0.0/24 --disable-admission-plugins TaintNodesByCondition \
  --service-account-issuer "$api" --service-account-{,signing-}key-file="$tmp/accounts.key"
await curl -fsS --noproxy '*' --cacert "$tmp/apiserver.crt" -H "Authorization: Bearer $token" "$api/readyz"
daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
  --controllers statefulset,serviceaccount,persistentvolume-binder,pvc-protection,job,garbagecollector
kube-apiserver --version

# The scheduler would rather use the large machines, which are all in zone a.
{
  cat <<EOF
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
EOF
  for machine in a1:64 a2:64 a3:64 b1:5 c1:5; do
    name=${machine%:*} size=${machine#*:}
    cat <<EOF
---
apiVersion: v1
kind: Node
metadata: {name: $name, labels: {kubernetes.io/hostname: $name, topology.kubernetes.io/zone: ${name:0:1}}}
status: {capacity: {cpu: $size, memory: ${size}Gi, pods: 20}}
EOF
  done
  for volume in {1..40}; do
    cat <<EOF
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: v$volume}
spec: {storageClassName: disks, capacity: {storage: 50Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}
EOF
  done
} | kubectl create -f - >/dev/null

restricted_namespace() {
  kubectl create namespace "$1"
  kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted
} >/dev/null

# define_operator_kinds defines the kinds of FoundationDB's operator. Without FDB_OPERATOR, they accept any field.
define_operator_kinds() {
  local kind
  for kind in FoundationDBCluster FoundationDBBackup; do
    if [ -n "${FDB_OPERATOR:-}" ]; then
      kubectl create -f "$FDB_OPERATOR/config/crd/bases/apps.foundationdb.org_${kind,,}s.yaml"
      continue
    fi

    kubectl create -f - <<EOF
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${kind,,}s.apps.foundationdb.org}
spec:
  group: apps.foundationdb.org
  scope: Namespaced
  names: {kind: $kind, plural: ${kind,,}s}
  versions: [{name: v1beta2, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
EOF
  done
  await kubectl get foundationdbclusters,foundationdbbackups
} >/dev/null
