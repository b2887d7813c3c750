#!/usr/bin/env bash
# Downloads recent Valkey and Redis servers for the compatibility tests, without installing them.
#
#   get-peers.sh DEST
#
# DEST/bin gets the Valkey and Redis programs of Debian sid. They run with that suite's own C
# library, so they also work on older systems. If micromamba is installed, DEST/latest/bin gets
# Redis 8.8 from conda-forge (without the JSON and search modules). Requires apt-get and dpkg.
set -eu
dest=${1:?usage: get-peers.sh DEST}
# Debian keeps only the latest patch release, so only the series can be pinned. The download fails
# when sid moves to another one.
valkey='9.1.*' redis='5:8.0.*'
mkdir -p "$dest/bin"
dest=$(readlink -f "$dest")
root=$dest/root
"$(dirname "$0")/unpack-debian.sh" sid "$root" "valkey-"{server,tools}"=$valkey" \
  "redis-"{server,tools}"=$redis" libc6 libjemalloc2 libsystemd0 libssl3t64 libstdc++6 libgcc-s1 \
  liblzf1 libcap2 libatomic1 zlib1g libzstd1

libraries=$root/usr/lib/$(uname -m)-linux-gnu
loader=$(find "$libraries" -name 'ld-linux-*' | head -1)
for program in "$root"/usr/bin/{valkey,redis}-*; do
  name=$(basename "$program")
  cat >"$dest/bin/$name" <<WRAPPER
#!/bin/sh
exec $loader --argv0 $name --library-path $libraries $(readlink -f "$program") "\$@"
WRAPPER
done
for kind in valkey redis; do
  cat >"$dest/bin/$kind-sentinel" <<WRAPPER
#!/bin/sh
conf=\$1; shift
exec $dest/bin/$kind-server "\$conf" --sentinel "\$@"
WRAPPER
done
chmod +x "$dest"/bin/*
"$dest/bin/valkey-server" --version
"$dest/bin/redis-server" --version

if command -v micromamba >/dev/null; then
  micromamba create -q -y -p "$dest/latest" -c conda-forge 'redis-server=8.8.0' >/dev/null
  "$dest/latest/bin/redis-server" --version
else
  echo 'micromamba is not installed, so Redis 8.8 was not downloaded.' >&2
fi
