#!/usr/bin/env bash
# Upgrades the Debian package under a running server. Run it as root on Debian, on a machine without
# Starling. It has its own network and processes, and discards its changes to the system.
#
#   check-upgrade.sh PREVIOUS.deb NEW.deb
set -eu
if [ $$ != 1 ]; then exec unshare --net --pid --mount-proc --kill-child "$0" "$@"; fi
previous=${1:?usage: check-upgrade.sh PREVIOUS.deb NEW.deb} new=${2:?NEW.deb is missing}
trap 'echo "Failed: $BASH_COMMAND" >&2' ERR

# This also hides the host's systemd from the package's scripts.
mount -t tmpfs tmpfs /run
for name in etc usr var; do
  mkdir /run/$name /run/$name.work
  mount -t overlay overlay -o lowerdir=/$name,upperdir=/run/$name,workdir=/run/$name.work /$name
done
ip link set lo up
PATH=/usr/sbin:/usr/bin

start() {
  setpriv --reuid starling --regid starling --clear-groups \
    env -C / starling-server /etc/starling/server.conf --loglevel warning &
  timeout 120 sh -c 'until starling-cli PING 2>&1 | grep -q PONG; do sleep 1; done'
}
build() { starling-cli INFO server | grep -E '^(starling_version|redis_git_sha1):' | tr '\r\n' ' '; }

dpkg -i "$previous"
start
old=$(build)
starling-cli -e SET before 1
starling-cli -e CONFIG SET appendonly yes maxclients 1000
starling-cli -e CONFIG REWRITE
cp /etc/starling/server.conf /run

dpkg -i "$new"
cmp /etc/starling/server.conf /run/server.conf
[ "$(build)" = "$old" ]
starling-cli -e SET after 2
timeout 120 sh -c 'until starling-cli SHUTDOWN 2>&1 | grep -q refused; do sleep 1; done'
wait $!

start
[ "$(build)" != "$old" ]
[ "$(starling-cli MGET before after | xargs)" = '1 2' ]
echo "Upgraded from $old to $(build)"
