# More seeds and random cases. This is the only stage that draws a new seed.
#
# To see what the simulation does not reach, measure its coverage:
#   COFFER_TEST_SEEDS=20 go test ./node/internal/simulation -run '^TestSimulation$' -coverpkg ./ledger/... -coverprofile cover.out

export COFFER_TEST_SEED=${COFFER_TEST_SEED:-$((RANDOM * 32768 + RANDOM + 1))}
echo "to repeat this stage: COFFER_TEST_SEED=$COFFER_TEST_SEED .ci/run seeds"

# simulation FIRST-LAST
simulation() {
  COFFER_TEST_SEEDS=$1 go_test -run '^(TestSimulation|TestSimulationOf(Leaders|BadMachines|Regions))$' ./node/internal/simulation
}

randomized_packages() {
  use_postgres
  mapfile -t packages < <(git grep -lE '/(internal/seeded|kvtest)"' -- '*_test.go' ':!ledger/kv/fdbkv' | sed 's|^|./|; s|/[^/]*$||' | sort -u)
  RAPID_CHECKS=100 COFFER_TEST_MOVES=12 go_test -tags long -run . "${packages[@]}"
}

archive() { COFFER_TEST_ARCHIVE_SEEDS=45 go_test -run '^TestArchiveSurvivesKillsAndPauses$' ./node/internal/blackbox; }
backups() { COFFER_TEST_SEEDS=40 go_test -run '^TestBackupSequences$' ./cmd/coffer/internal/blackbox; }

step "the TypeScript client, which some tests run" need_modules rpc/typescript
step "the simulation, up to seed 40" simulation 5-40
step "the simulation, with ten new seeds" simulation "$COFFER_TEST_SEED-$((COFFER_TEST_SEED + 9))"
step "every package with a randomized test" randomized_packages
step "nodes that die while they archive" archive
step "rehearsals, lost disks and restores" backups
