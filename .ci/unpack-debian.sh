#!/usr/bin/env bash
# Unpacks packages of another Debian suite into a directory, without changing the system.
#
#   unpack-debian.sh SUITE ROOT PACKAGE...
#
# Dependencies are not followed, and no script of a package runs. Requires apt-get and dpkg.
set -eu
suite=${1:?usage: unpack-debian.sh SUITE ROOT PACKAGE...} root=$2
shift 2
apt=$(mktemp -d)
trap 'rm -rf "$apt"' EXIT
mkdir -p "$apt/parts" "$apt/lists/partial" "$apt/cache/archives/partial" "$apt/debs" "$root"

# Use the mirror that the system is configured with.
uri=$(grep -hm1 '^URIs:' /etc/apt/sources.list.d/*.sources 2>/dev/null | awk 'NR == 1 {print $2}')
[ -n "$uri" ] || uri=$(awk '$1 == "deb" {
  for (i = 2; i <= NF; i++) if ($i ~ /^http/) { print $i; exit }
}' /etc/apt/sources.list)
[ -n "$uri" ] || { echo 'No Debian package source is configured.' >&2; exit 1; }
cat >"$apt/parts/suite.sources" <<SOURCES
Types: deb
URIs: $uri
Suites: $suite
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
SOURCES
options=(-oDir::Etc::sourcelist=/dev/null "-oDir::Etc::sourceparts=$apt/parts"
  "-oDir::State::Lists=$apt/lists" "-oDir::Cache=$apt/cache" -oAPT::Sandbox::User=root)
apt-get -qq "${options[@]}" update
(cd "$apt/debs" && apt-get -qq "${options[@]}" download "$@")
for package in "$apt"/debs/*.deb; do dpkg -x "$package" "$root"; done
