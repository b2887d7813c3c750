#!/bin/sh
# Follows the conventions of the official Redis image: bare options or a configuration file are
# passed to the server, and the server runs as the user `redis` if the container can switch to it.
set -e

case ${1-} in
  -* | *.conf) set -- redis-server "$@" ;;
esac

as_redis='/usr/bin/setpriv --reuid=999 --regid=999 --clear-groups --'

# Switching fails without CAP_SETUID and CAP_SETGID, or if a user namespace does not map the user.
can_switch_user() {
  [ "$(id -u)" = 0 ] && [ -z "${SKIP_DROP_PRIVS-}" ] && $as_redis true 2>/dev/null
}

# A failure is not fatal: read-only mounts such as a configuration file are common in /data. With
# -h, chown does not follow symbolic links, so it cannot change a file outside the volume.
fix_ownership() {
  find . ! -user redis -exec chown -h redis:redis {} + ||
    echo "Warning: could not change the owner of all files in $PWD to redis; continuing." \
      "Set SKIP_FIX_PERMS=1 to skip this step." >&2
}

program=${1-}
case ${program##*/} in
  redis-server | starling-server)
    if can_switch_user; then
      [ -n "${SKIP_FIX_PERMS-}" ] || fix_ownership
      exec $as_redis "$0" "$@"
    fi
    ;;
esac

[ "$(umask)" != 0022 ] || umask 0077
exec "$@"
