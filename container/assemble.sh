#!/bin/sh
# Assembles the image's file system in the directory $1: the executable, its shared libraries, and
# BusyBox, because health checks and `docker exec` need a shell.
set -eu
image=$1
here=$(dirname "$0")

case $(uname -m) in
  x86_64) program=$here/starling-linux-x64 ;;
  aarch64) program=$here/starling-linux-arm64 ;;
  *) echo "No Starling executable is available for $(uname -m)" >&2; exit 1 ;;
esac

# The base image may already have these packages.
if [ ! -e /bin/busybox ] || ! ls /usr/lib/*/libatomic.so.1 >/dev/null; then
  apt-get update
  apt-get install -y --no-install-recommends busybox-static libatomic1 libstdc++6
fi

mkdir -p "$image/bin" "$image/data" "$image/etc" "$image/proc" "$image/root" "$image/tmp" \
  "$image/usr/bin" "$image/usr/local/bin"
# /data must also be writable by any user given to `docker run --user`, and by a root user that
# lacks CAP_DAC_OVERRIDE.
chown 999:999 "$image/data"
chmod 1777 "$image/data" "$image/tmp"

cp /bin/busybox "$image/bin/busybox"
for name in $(/bin/busybox --list); do
  [ "$name" = busybox ] || ln -s busybox "$image/bin/$name"
done

# BusyBox's setpriv cannot change the user.
cp /usr/bin/setpriv "$image/usr/bin/setpriv"
cp "$program" "$image/usr/local/bin/starling"
cp "$here/entrypoint.sh" "$image/usr/local/bin/docker-entrypoint.sh"
chmod 755 "$image/usr/local/bin/"*
for name in server sentinel cli benchmark check-aof check-rdb; do
  ln -s starling "$image/usr/local/bin/redis-$name"
  ln -s starling "$image/usr/local/bin/starling-$name"
done
ln -s starling "$image/usr/local/bin/starling-backup"

# This variable makes the dynamic loader list the libraries instead of running the program.
for file in "$image/usr/local/bin/starling" "$image/usr/bin/setpriv"; do
  for library in $(LD_TRACE_LOADED_OBJECTS=1 "$file" | grep -o '/[^ ]*'); do
    mkdir -p "$image$(dirname "$library")"
    cp -L "$library" "$image$library"
  done
done

printf 'root:x:0:0:root:/root:/bin/sh\nredis:x:999:999::/data:/bin/sh\n' >"$image/etc/passwd"
printf 'root:x:0:\nredis:x:999:\n' >"$image/etc/group"
