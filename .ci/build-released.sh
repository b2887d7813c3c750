#!/usr/bin/env bash
# Builds the previous release from this repository's history, for the tests of upgrades.
#
#   build-released.sh DEST             creates DEST/dist/package
#   build-released.sh --is-possible    succeeds if the history has the previous release
#
# The release's own sources and bundler are used, with this checkout's libraries. That
# takes seconds, where its own `npm ci` takes minutes.
set -eu
dest=${1:?usage: build-released.sh DEST}
root=$(dirname "$(readlink -f "$0")")/..
released=7b34c8106 # 0.9.0
if [ "$dest" = --is-possible ]; then exec git -C "$root" cat-file -e "$released"; fi
mkdir -p "$dest"
git -C "$root" archive "$released" | tar -x -C "$dest"
cd "$dest"
ln -s "$root/node_modules" node_modules
npm run -s bundle
