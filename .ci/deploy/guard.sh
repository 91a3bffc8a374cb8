# Part of .ci/deploy/chart: an upgrade that omits a setting of the store is refused, also after an older chart.
# shellcheck shell=bash disable=SC2154
restricted_namespace guard
git archive --prefix old/ "$release_0_7_0:deploy/kubernetes" | tar -x -C "$tmp"
common=(--namespace guard --set image=localhost/coffer --set generateSecrets=false --set nodeSelector.machine=none)
releases=0

install_with() { # CHART VALUES
  release=r$((++releases))
  helm install $release "$1" "${common[@]}" --set "$2" >/dev/null
}
upgrade() { helm upgrade $release deploy/kubernetes "${common[@]}" "$@" >/dev/null; }
settings() { kubectl get configmap $release -n guard -o 'jsonpath={.data.coffer\.yaml}'; }

# guards WORDS ENGINE VALUES requires the refusal of an upgrade that repeats only the engine.
guards() {
  install_with "$tmp/old" "engine=$2,$3"
  refused "would drop $1." upgrade --set "engine=$2"
  upgrade --reuse-values
  refused "would drop $1." upgrade --set "engine=$2"
  echo "guarded: $1"
}

guards engine embedded engine=fdb
guards "engine, the variable COFFER_STORE" embedded engine=postgres
guards "postgres.uri or postgres.secret" postgres postgres.secret=db-app
guards postgres.key postgres postgres.key=live
guards "the variable PGDATABASE" postgres 'env[0].name=PGDATABASE,env[0].value=live'
guards "fdb.connectionString or fdb.configMap" fdb fdb.connectionString=a:b@127.0.0.1:4500
guards "fdb.connectionString or fdb.configMap" fdb fdb.configMap=other
guards config.store fdb 'config.store=fdb:/var/lib/coffer/fdb.cluster?prefix=shop'
guards config.store embedded config.store=/var/lib/coffer/restored
guards "config.archive.files, config.privacy.key_file" embedded config.archive.files=/mnt,config.privacy.key_file=/key
guards container.envFrom embedded 'container.envFrom[0].secretRef.name=settings'
guards container.args embedded 'container.args={serve,--store,restored}'
guards "the volume at /var/lib/coffer/store" embedded \
  'volumes[0].name=fast,volumes[0].persistentVolumeClaim.claimName=fast,volumeMounts[0].name=fast,volumeMounts[0].mountPath=/var/lib/coffer/store'

# A stated change needs no consent. But container.env replaces the list that has the database's address.
guards "postgres.uri or postgres.secret" postgres postgres.uri=postgres://coffer:first@db/coffer
upgrade --set engine=postgres,postgres.uri=postgres://coffer:second@db/coffer
upgrade --set engine=postgres,postgres.secret=db-app
refused "the variable COFFER_STORE" upgrade --reuse-values --set 'container.env[0].name=TZ,container.env[0].value=UTC'

guards "the variable COFFER_BACKUP_FILES" embedded 'env[0].name=COFFER_BACKUP_FILES,env[0].value=/mnt'
upgrade --set config.backup.files=/mnt

guards config.cluster.max_format fdb config.cluster.max_format=7,config.restore.wait=true
upgrade --set engine=fdb,config.cluster.max_format=0
upgrade --set engine=fdb

# Settings that only repeat a default may be dropped.
install_with "$tmp/old" config.backup.files=/mnt,config.backup.continuous=true,config.restore.wait=true
upgrade --set config.backup.files=/mnt

# Rates and intervals may be dropped, from the file and from the environment, but the settings beside them may not.
kept=config.archive.files=/mnt,config.archive.retention=20000h,config.backup.files=/mnt,config.backup.keep=99
pacing='config.archive.rate=50,config.backup.interval=10m,env[0].name=COFFER_ARCHIVE_INTERVAL,env[0].value=5m'
guards "config.archive.files, config.archive.retention, config.backup.files, config.backup.keep" embedded "$kept,$pacing"
upgrade --set $kept
[[ $(settings) != *rate:* ]] || fail "the upgrade has kept archive.rate: $(settings)"

# Neither stopped nodes nor a missing StatefulSet end the guard, and a consent counts once.
guards "config.backup.files, config.backup.keep" embedded config.backup.files=/mnt,config.backup.keep=99
refused "would drop config.backup" upgrade --set maintenance.enabled=true
kubectl delete statefulset $release -n guard >/dev/null
refused allowDropAtRevision=3 upgrade --set config.backup.files=/mnt
upgrade --set config.backup.files=/mnt,allowDropAtRevision=3
refused "would drop config.backup.files." upgrade --set allowDropAtRevision=3
