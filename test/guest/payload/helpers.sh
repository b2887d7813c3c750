# Functions for the scripts that run in the guest. A script ends at the first command that fails.
unset BASH_ENV
trap 'echo "failed at line $LINENO: $BASH_COMMAND" >&2' ERR

# cli PORT WORD...: Debian's client, which starts much faster than Node.js under emulation.
cli() { redis-cli -e -p "$@"; }
# field PORT NAME: prints a field of INFO.
field() { cli "$1" INFO | sed -n "s/\r//; s/^$2://p"; }

# expect PATTERN COMMAND...: the command's whole output must match the glob.
expect() {
  local output
  output=$("${@:2}" 2>&1 || true)
  [[ $output == $1 ]] || { echo "${*:2}: expected '$1', got '$output'"; return 1; }
}

# await PATTERN COMMAND...: like expect, but repeats the command for up to three minutes.
await() {
  local deadline=$((SECONDS + 180))
  until expect "$@" >/dev/null; do
    ((SECONDS < deadline)) || { expect "$@"; return; }
    sleep 1
  done
}

# Saves more data than the server on port 6379 would save without a thread.
save_in_thread() {
  cli 6379 SETRANGE large 10000000 x
  await 'Background saving started' cli 6379 BGSAVE
  await 0 field 6379 rdb_changes_since_last_save
  cli 6379 DEL large
}

await_rewrite() {
  await '*aof_rewrite_in_progress:0*aof_rewrite_scheduled:0*' cli "$1" INFO persistence
  expect ok field "$1" aof_last_bgrewrite_status
}

# fail_over_to PORT: prints Sentinel's primary. Use it with await, because Sentinel abandons a
# planned failover if the replica is slow.
fail_over_to() {
  field 26379 master0
  [ "$(field "$1" role)" != slave ] || cli 26379 SENTINEL FAILOVER mymaster
}

# never_restarted UNIT...: a restart by systemd would otherwise hide a crash.
never_restarted() {
  local unit
  for unit; do
    expect active systemctl is-active "$unit"
    expect 0 systemctl show -P NRestarts "$unit"
  done
}

# override UNIT SETTING...
override() {
  mkdir -p "/etc/systemd/system/$1.service.d"
  printf '%s\n' '[Service]' "${@:2}" >"/etc/systemd/system/$1.service.d/override.conf"
  systemctl daemon-reload
}

# configure DIRECTIVE...: adds lines to the configuration of starling@server.
configure() { printf '%s\n' "$@" >>/etc/starling/server.conf; }

# add_server PORT DIRECTIVE...: defines starling@PORT, another server under the package's unit.
add_server() {
  install -d -o starling -g starling "/var/lib/starling/$1"
  printf '%s\n' "port $1" 'bind 127.0.0.1' "dir /var/lib/starling/$1" "${@:2}" >"/etc/starling/$1.conf"
  override "starling@$1" ExecStart= 'ExecStart=starling server /etc/starling/%i.conf --supervised auto'
}
