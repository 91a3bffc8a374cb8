# Linters, type checkers, generated code, and the interfaces of the last release.

modules() {
  go mod tidy -diff
  go mod verify

  for module in rpc/client/examples bench/tigerbeetle; do
    go -C $module mod tidy -diff
    go -C $module vet ./...
  done
}

formatting() {
  unformatted=$(git ls-files '*.go' ':!proto/gen' | xargs gofmt -l)
  [ -z "$unformatted" ] || { echo "not formatted: $unformatted"; exit 1; }
}

# is_fresh COMMAND DIR… fails if a generator changes one of the directories.
is_fresh() {
  before=$(mktemp -d "$tmp/generated.XXXXXX")
  for directory in "${@:2}"; do
    cp -r "$directory" "$before/${directory//\//-}"
  done

  $1

  for directory in "${@:2}"; do
    diff -r -x __pycache__ "$before/${directory//\//-}" "$directory" || { echo "$directory was stale: commit the output of $1"; exit 1; }
  done
}

scripts() {
  need shellcheck
  shellcheck --external-sources --severity warning deploy/{local-cluster,release,fdb/download} .ci/{run,compat,check-release,install,test-deploy,test-s3} .ci/deploy/{alerts,chart,compose,install,one-node,*.sh}
  shellcheck --shell bash --severity warning --exclude SC2154,SC2164 .ci/steps.sh .ci/stages/*.sh # .ci/run sets their variables, and a step sets -e
}

typescript() {
  need_modules rpc/typescript
  npm --prefix rpc/typescript run lint
  (cd bench/drill && ../../rpc/typescript/node_modules/.bin/biome lint --error-on-warnings caller.mjs)
  is_fresh "npm --prefix rpc/typescript run generate" rpc/typescript/gen

  need_modules rpc/vendure
  npm --prefix rpc/vendure run lint
  npm --prefix rpc/vendure run build

  need_modules docs
  npm --prefix docs run lint
}

python_lint() {
  cd rpc/python
  optional flake8 . ../../bench/drill ../typescript/careless ../../.ci/deploy
}

python_types() {
  python=$(aiohttp_python) || skip "aiohttp is not installed"
  cd rpc/python
  optional mypy --python-executable "$python"
}

step "modules are tidy and verified" modules
step "formatting" formatting
step "golangci-lint, which includes go vet" go tool -modfile=.ci/tools/go.mod golangci-lint run ./...
step "buf lint, and the generated code" is_fresh proto/generate proto/gen rpc/python/coffer/v1
step "the tests of these checks" go -C .ci/tools test -count=1 ./...
step "the interfaces of the last release" .ci/compat interfaces
step "the planted faults still apply" .ci/planted -check
step "shell scripts" scripts
step "workflows" optional actionlint
step "the Compose file" optional docker-compose -f deploy/compose/compose.yaml config --quiet
step "the chart" optional helm lint --quiet deploy/kubernetes --set image=coffer
step "TypeScript: lint and types" typescript
step "Python: lint" python_lint
step "Python: types" python_types
