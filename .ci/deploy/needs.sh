# shellcheck shell=bash

# can_run WHAT ASKED PROGRAM… succeeds if the programs are installed. A missing program skips WHAT, or ends the run if
# ASKED is not empty.
can_run() {
  local program
  for program in "${@:3}"; do
    PATH=$PATH:/usr/sbin:/usr/local/libexec$(printf ':%s' /usr/lib/postgresql/*/bin) command -v "$program" >/dev/null && continue
    [ -z "$2" ] || { echo "$1 needs $program, which is not installed" >&2 && exit 1; }

    echo "skipped: $1, without $program"
    return 1
  done
}
