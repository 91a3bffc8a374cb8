# A stand-in for systemctl. It runs an installed unit's command as the unit's user, with its environment and umask, and
# with only its own directories writable.
# shellcheck shell=bash disable=SC2154

# setting_of UNIT NAME prints a setting without the "-" that makes its path optional.
setting_of() { sed -n "s/^$2=-\?//p" "/etc/systemd/system/$1.service"; }

# exec_unit UNIT replaces the shell with the unit's process.
exec_unit() {
  local user state file dir writable variables=()
  user=$(setting_of "$1" User)
  state=$(setting_of "$1" StateDirectory)
  writable=${state:+/var/lib/$state}
  for dir in $(setting_of "$1" ReadWritePaths); do
    [ ! -e "$dir" ] || writable+=" $dir"
  done

  [ -z "$state" ] || chmod "$(setting_of "$1" StateDirectoryMode)" "/var/lib/$state"
  umask "$(setting_of "$1" UMask)"

  file=$(setting_of "$1" EnvironmentFile)
  [ ! -e "$file" ] || mapfile -t variables <"$file"

  # shellcheck disable=SC2046
  exec unshare --mount bash -ec '
    for dir in $0; do mount --bind "$dir" "$dir"; done
    for dir in / /etc /var/lib /mnt /mnt/backup; do ! mountpoint -q "$dir" || mount -o remount,bind,ro "$dir"; done
    cd / && exec "$@"' "$writable" \
    setpriv --reuid "$user" --regid "$user" --clear-groups env -i "${variables[@]}" $(setting_of "$1" ExecStart)
}

# The node's process is $node. With node_refuses=yes, the node must exit instead of serving.
start_node() {
  (exec_unit coffer) >"$tmp/coffer.log" 2>&1 &
  node=$!

  if [ "${node_refuses:-}" = yes ]; then
    ! wait "$node" || fail "the node has not refused to start"
    node=
  else
    await coffer health --config /etc/coffer/coffer.yaml
  fi
}

stop_node() {
  [ -n "${node:-}" ] || return 0
  kill "$node"
  wait "$node"
  node=
}

systemctl() {
  case $* in
  "enable --now coffer coffer-audit.timer" | "start coffer") start_node ;;
  "stop coffer") stop_node ;;
  "restart coffer") stop_node && start_node ;;
  "start coffer-audit") (exec_unit coffer-audit) >"$tmp/coffer-audit.log" 2>&1 ;;
  *) fail "the stand-in does not know: systemctl $*" ;;
  esac
}
