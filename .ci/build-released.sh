#!/usr/bin/env bash
# Builds an earlier release from this repository's history, for the tests of upgrades.
#
#   build-released.sh DEST [COMMIT]    creates DEST/dist/package, by default of the previous release
#   build-released.sh --is-possible    succeeds if the history has the previous release
#
# The release's own sources and bundler are used, with this checkout's compiler and libraries. That
# takes seconds, where its own `npm ci` takes minutes.
set -eu
dest=${1:?usage: build-released.sh DEST [COMMIT]}
root=$(dirname "$(readlink -f "$0")")/..
released=${2:-$(awk '$1 == "STARLING_RELEASED" { print $2 }' "$root/.ci/releases.tsv")}
if [ "$dest" = --is-possible ]; then exec git -C "$root" cat-file -e "$released"; fi
mkdir -p "$dest"
git -C "$root" archive "$released" | tar -x -C "$dest"
cd "$dest"
ln -s "$root/node_modules" node_modules
cp "$root/scripts/run.js" scripts/
# The bundler of 8cb43417 copies declaration files, which no test of an upgrade reads.
mkdir -p dist/src/{api,embedded,lab}
touch dist/src/{api,embedded,lab}/index.d.ts
node scripts/run.js scripts/bundle.ts
