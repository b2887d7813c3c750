#!/usr/bin/env bash
# Decides whether the steps that guard only macOS and Windows have to run.
#
#   affects-platforms.sh    prints "no" only if it knows the changed files, and none bears on them
#
# The changes are those since the common ancestor with $STARLING_CI_BASE, by default origin/main,
# including uncommitted ones. A commit that is already part of the base has no known changes.
set -u
# Any other source may open, rename or delete files, or listen on a port.
harmless='^(docs/|bench/|[A-Z]+\.md$|test/(clients|compat|conformance|console|helm|model)/'
harmless+='|src/(commands|console|lua|resp|scripting|sim|structures|types|values)/)'
words='win32|darwin|Windows|macOS'

is_unaffected() {
  local base changed file
  base=$(git merge-base HEAD "${STARLING_CI_BASE:-origin/main}") || return
  [ "$base" != "$(git rev-parse HEAD)" ] || return
  changed=$(git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard) &&
    [ -n "$changed" ] || return
  while IFS= read -r file; do
    [[ $file =~ $harmless ]] || return 1
    [[ $file == src/* ]] && grep -qE "$words" <(git show "$base:$file"; cat "$file") && return 1
  done <<<"$changed"
  return 0
}

if is_unaffected 2>/dev/null; then echo no; else echo yes; fi
