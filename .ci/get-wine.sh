#!/usr/bin/env bash
# Downloads the Wine of Debian 13, without installing it. Node.js 26 does not run in Debian 12's.
#
#   get-wine.sh DEST
#
# The program is DEST/bin/wine. It runs with that suite's own C library, and has no graphics.
set -eu
dest=${1:?usage: get-wine.sh DEST}
mkdir -p "$dest/bin"
dest=$(readlink -f "$dest")
usr=$dest/root/usr
"$(dirname "$0")/unpack-debian.sh" trixie "$dest/root" wine64 libwine libz-mingw-w64 libc6 \
  libgcc-s1 liblzma5 libstdc++6 libunwind8 patchelf

# Wine starts its own programs, so a wrapper cannot choose their loader and libraries.
libraries=$usr/lib/x86_64-linux-gnu
loader=$libraries/ld-linux-x86-64.so.2
"$loader" --library-path "$libraries" "$usr/bin/patchelf" --set-interpreter "$loader" \
  --force-rpath --set-rpath "$libraries" "$usr"/lib/wine/{wine64,wineserver64}
# The package's wineserver is a script with absolute paths. The real one looks for wine/wine/nls.
ln -sf wineserver64 "$usr/lib/wine/wineserver"
ln -sfn . "$usr/share/wine/wine"

cat >"$dest/bin/wine" <<WRAPPER
#!/bin/sh
WINEPATH='Z:$usr/x86_64-w64-mingw32/lib' exec '$usr/lib/wine/wine64' "\$@"
WRAPPER
chmod +x "$dest/bin/wine"
"$dest/bin/wine" --version
