#!/usr/bin/env bash
# Prints the steps of occasional-steps.tsv whose files have changed, one per line.
#
# The changes are those since the common ancestor with $STARLING_CI_BASE, by default origin/main,
# including uncommitted ones. Without such an ancestor, no changes are known and nothing is printed.
set -u
base=$(git merge-base HEAD "${STARLING_CI_BASE:-origin/main}" 2>/dev/null) || exit 0
changed=$(git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard)
grep -v '^#' "$(dirname "$(readlink -f "$0")")/occasional-steps.tsv" | while read -r step paths; do
  for path in $paths; do
    if [[ $'\n'$changed == *$'\n'"$path"* ]]; then echo "$step" && break; fi
  done
done
