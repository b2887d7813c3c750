#!/bin/bash
# Stands in for systemd, which needs control groups. Runs a unit's ExecStart in its directories.
set -e
verb=$1
shift
case "$verb $1" in
  'enable --now') verb=start; shift ;;
  'disable --now') verb=stop; shift ;;
  'kill -s') signal=$2; shift 2 ;;
esac

setting() { sed -n "s/%i/${unit#*@}/g; s|/usr/bin/||; s/^$1=//p" "/etc/systemd/system/${unit%@*}@.service"; }

# A unit holds its lock while it runs.
for unit; do
  run=/run/$unit
  case $verb in
    start)
      flock -n "$run.lock" true || continue
      mkdir -p "/var/lib/$(setting StateDirectory)"
      cd "$(setting WorkingDirectory)"
      env -i PATH="$PATH" STARLING_WARM_UP=no setsid flock -F "$run.lock" $(setting ExecStart) >>"$run.log" 2>&1 &
      echo $! >"$run.pid"
      ;;
    stop)
      flock -n "$run.lock" true || kill "$(cat "$run.pid")"
      flock "$run.lock" true
      ;;
    restart) "$0" stop "$unit"; "$0" start "$unit" ;;
    kill) kill -s "$signal" "$(cat "$run.pid")" ;;
    *) echo "unsupported: $verb"; exit 1 ;;
  esac
done
