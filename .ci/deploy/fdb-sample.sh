# Part of .ci/deploy/chart: the manual's commands for FoundationDB are admitted, and the sample's pods are in all zones.
# shellcheck shell=bash disable=SC2154
export NAMESPACE=sample IMAGE=localhost/coffer FDB_IMAGE=localhost/foundationdb
kubectl create namespace $NAMESPACE >/dev/null
kubectl config set-context --current --namespace $NAMESPACE >/dev/null
define_operator_kinds

follow "On FoundationDB"
prints "store: fdb:" kubectl get configmap coffer -o yaml
if [ -n "${FDB_OPERATOR:-}" ]; then
  sed s/agentCount/agents/ deploy/fdb/kubernetes.yaml | refused "unknown field" kubectl apply --dry-run=server -f -
  echo "$NAMESPACE: passes the operator's schemas"
else
  echo "skipped: the schemas of FoundationDB's operator, without FDB_OPERATOR"
fi
await kubectl auth can-i watch nodes --as system:serviceaccount:$NAMESPACE:coffer-fdb

# The test plays the operator. Its machines are too small for the real requests.
kubectl get foundationdbcluster coffer-fdb -o json | jq '
  .spec as $cluster | $cluster.processCounts | to_entries[] | .key as $class | range(.value)
  | {
      apiVersion: "v1", kind: "Pod",
      metadata: {name: "\($class)-\(.)", labels: {"foundationdb.org/fdb-cluster-name": "coffer-fdb", "foundationdb.org/fdb-process-class": $class}},
      spec: ($cluster.processes.general.podTemplate.spec | .containers[0] += {image: env.FDB_IMAGE, resources: {}})
    }' | kubectl create -f - >/dev/null
for class in storage log stateless; do
  await in_zones 3 $NAMESPACE foundationdb.org/fdb-process-class=$class
done

kubectl get foundationdbbackup coffer-fdb -o json |
  jq '{apiVersion: "v1", kind: "Pod", metadata: {name: "agent"}, spec: (.spec.podTemplateSpec.spec | .containers[0].image = env.FDB_IMAGE)}' |
  kubectl create --dry-run=server -f - >/dev/null

# The nodes still meet the restricted policy with a second client library, and the last step removes that library.
follow "With the Helm chart" foundationdb
nodes=$(kubectl get statefulset coffer -o json)
prints FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY echo "$nodes"
prints $FDB_IMAGE echo "$nodes"
jq '.metadata = {name: "next"}' <<<"$nodes" | kubectl create -n chart --dry-run=server --warnings-as-errors -f - >/dev/null
helm upgrade coffer deploy/kubernetes --reuse-values --set fdb.nextClientImage= >/dev/null
[[ $(kubectl get statefulset coffer -o json) != *fdb-client* ]] || fail "the second client library has stayed"
