# What the parts of .ci/test-deploy share.
# shellcheck shell=bash
set -euo pipefail
[ "${ISOLATED:-}" = yes ] || { echo "run .ci/test-deploy ${0##*/}" >&2 && exit 2; }

unset "${!COFFER_@}" {http,https}_proxy {HTTP,HTTPS}_PROXY
repository=$PWD
# shellcheck disable=SC2034
release_0_7_0=e89e13fa release_0_10_0=d9cc964d
tmp=$(mktemp -d)
chmod a+x "$tmp" # servers run as other users
trap '[ $? = 0 ] || tail -n 8 "$tmp"/*.log >&2' EXIT

daemon() { command "$@" >"$tmp/$1.log" 2>&1 & }

fail() { echo "FAILED: $*" >&2 && exit 1; }

# await COMMAND… repeats a command until it succeeds, for about five minutes.
await() {
  local out end=$((SECONDS + 300))
  until out=$("$@" 2>&1); do
    ((SECONDS < end)) || fail "$*: $out"
    sleep 2
  done
}

# refused WORDS COMMAND… requires a command to fail with the given words.
refused() {
  local out
  if out=$("${@:2}" 2>&1) || [[ $out != *"$1"* ]]; then fail "${*:2} must fail with '$1': $out"; fi
}

# prints WORDS COMMAND… requires a command to succeed with the given words.
prints() {
  local out
  if ! out=$("${@:2}" 2>&1) || [[ $out != *"$1"* ]]; then fail "${*:2} must print '$1': $out"; fi
}

# commands_of HEADING [PAGE] prints the shell blocks of one section of the manual.
commands_of() {
  awk -v heading="$1" '
    /^#+ / { sub(/^#+ /, ""); inside = $0 == heading }
    /^```/ { code = $0 == "```sh"; next }
    inside && code' "$repository/docs/operate/${2:-kubernetes}.md" | grep .
}

# follow HEADING [PAGE] runs those blocks.
follow() {
  local commands
  commands=$(commands_of "$@") || fail "the manual has no commands under '$1'"
  echo "${NAMESPACE:-manual}: $1"
  eval "$commands" >"$tmp/manual.log"
}
