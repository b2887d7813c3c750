#!/usr/bin/env bash
# Runs the Tcl test suites of Redis or Valkey against any server command.
#
# The suite's own directory is never modified. For each test file, this script builds a scratch
# tree with a copy of the suite in tests/ and wrapper scripts for the programs in src/, patches the
# copied harness (see write_edits), and runs the file with a timeout in its own network namespace.
# get-suite.sh downloads the Redis 7.0 suite; any unpacked Redis or Valkey source tree also works.
#
# Requires bash, tclsh 8.5 or later, awk, coreutils, procps, util-linux and iproute2.

usage() {
cat <<'EOF'
usage: run-suite.sh -S SUITE -s "SERVER CMD" [options] FILE... [-- extra harness args]

  FILE   unit/type/string | integration/aof | unit/cluster/misc     -> runtest            (1 file = 1 run)
         cluster/03-failover-loop | cluster/03                      -> runtest-cluster    (20 instances)
         sentinel/05-manual       | sentinel/05                     -> runtest-sentinel   (5+5 instances)
         @unit | @integration | @type | @unitcluster | @cluster | @sentinel | @all   groups; globs work: 'unit/type/*'
         @file:PATH                                                  one FILE per line

  -S, --suite NAME|DIR     redis-7.0 | redis-7.2 | valkey-8.0, or a directory with tests/ in it
      --suites DIR         directory that contains the named suites    [.]
  -s, --server "CMD"       server command, e.g. "node /abs/dist/main.js" (run as: CMD redis.conf [args])
      --sentinel "CMD"     sentinel command                            [SERVER CMD + "--sentinel" at the end]
      --cli "CMD"          redis-cli replacement                       [redis-cli from PATH]
      --benchmark "CMD"    redis-benchmark replacement                 [redis-benchmark from PATH]
      --check-aof "CMD"    redis-check-aof replacement                 [redis-check-aof from PATH]
      --check-rdb "CMD"    redis-check-rdb replacement                 [redis-check-rdb from PATH]
      --link               symlink src/redis-server to a single-word server command instead of a wrapper script
                           (matters to tests that run ldd on it: crash report / stack trace tests)
  -t, --timeout SEC        wall-clock limit for one file; then everything is SIGKILLed   [600]
      --stall SEC          runtest --timeout: no progress for SEC seconds                [240]
      --start-timeout SEC  how long a server may take to start or restart                [30]
  -c, --clients N          runtest --clients                            [1]
  -j, --jobs N             files run in parallel (each has its own port block)           [1]
      --port N             first port; a block of 400 ports per job, +10000 must be free too (cluster bus)  [11111]
      --tags "T..."        runtest --tags, e.g. "-slow -needs:repl"
      --only NAME          runtest --only (name, or /regexp); repeatable
      --skiptest NAME      runtest --skiptest; repeatable
      --config K V         extra config directive for every spawned server; repeatable
      --omit K             drop directive K from the harness's own default configuration; repeatable
                           (e.g. valkey-8.0 against a Redis 7.x server: --omit enable-debug-assert --omit hide-user-data-from-log)
      --tls                generate certificates, run with --tls (needs the tcl "tls" package: apt install tcl-tls)
      --raft               run unit files against the leader of a Raft group, in the harness's external mode
      --short              shorten the loops in short-loops.tsv, and start only the nodes that a cluster file uses
      --keep-going         cluster/sentinel: do not jump to the next file after the first failed test
      --no-patch           do not patch the harness or pass --durable
  -o, --out DIR            results: summary.tsv tests.tsv logs/         [./suite-out]
  -b, --baseline TSV       a tests.tsv of a reference run: adds base_ok (passed there) and lost (passed there but not here)
  -k, --keep               keep the scratch trees (server logs)
      --list               print the FILEs of the suite with their static number of test cases, and exit
  -q, --quiet              no progress on stderr

  exit status: 0 if every file passed, 1 if any did not, 2 for a usage or setup error.
  summary.tsv columns: suite file status passed failed errors skipped ignored executed static_cases seconds base_ok lost note
     status: PASS | FAIL (>=1 failed test or error) | EXCEPTION (harness client died) | TIMEOUT | NORUN (harness did not start)
     errors: failures reported outside a test (server did not start, exception between tests)
  tests.tsv columns: suite file result ms name      result: ok err error skip ignore exception
EOF
}

set -u
SUITE='' SUITES=. SERVER='' SENTINEL='' CLI='' BENCH='' CHKAOF='' CHKRDB='' LINK=0
WALL=600 STALL=240 STARTT=30 CLIENTS=1 JOBS=1 PORT0=11111 TAGS='' TLS=0 KEEPGOING=0 PATCH=1 SHORT=''
OUT=./suite-out BASE='' KEEP=0 LIST=0 QUIET=0 GROUP=()
FILES=() EXTRA=() ONLY=() SKIPT=() CONF=() OMIT=()
while [ $# -gt 0 ]; do
  case $1 in
    -S|--suite) SUITE=$2; shift 2;;          --suites) SUITES=$2; shift 2;;
    -s|--server) SERVER=$2; shift 2;;        --sentinel) SENTINEL=$2; shift 2;;
    --cli) CLI=$2; shift 2;;                 --benchmark) BENCH=$2; shift 2;;
    --check-aof) CHKAOF=$2; shift 2;;        --check-rdb) CHKRDB=$2; shift 2;;
    --link) LINK=1; shift;;                  -t|--timeout) WALL=$2; shift 2;;
    --stall) STALL=$2; shift 2;;             --start-timeout) STARTT=$2; shift 2;;
    -c|--clients) CLIENTS=$2; shift 2;;      -j|--jobs) JOBS=$2; shift 2;;
    --port) PORT0=$2; shift 2;;
    --tags) TAGS=$2; shift 2;;               --only) ONLY+=(--only "$2"); shift 2;;
    --skiptest) SKIPT+=(--skiptest "$2"); shift 2;;
    --config) CONF+=(--config "$2" "$3"); shift 3;;
    --omit) OMIT+=("$2"); shift 2;;
    --tls) TLS=1; shift;;                    --keep-going) KEEPGOING=1; shift;;
    --no-patch) PATCH=0; shift;;
    --short) SHORT=$(dirname "$(readlink -f "$0")")/short-loops.tsv; shift;;
    --raft) GROUP=("$(dirname "$(readlink -f "$0")")/with-group.sh"); shift;;
    -o|--out) OUT=$2; shift 2;;              -b|--baseline) BASE=$2; shift 2;;
    -k|--keep) KEEP=1; shift;;               --list) LIST=1; shift;;
    -q|--quiet) QUIET=1; shift;;             -h|--help) usage; exit 0;;
    --) shift; EXTRA=("$@"); break;;
    -*) echo "unknown option $1" >&2; exit 2;;
    *) FILES+=("$1"); shift;;
  esac
done

[ -n "$SUITE" ] || { usage >&2; exit 2; }
if [ -d "$SUITE/tests" ]; then SDIR=$(readlink -f "$SUITE"); else SDIR=$(readlink -f "$SUITES/$SUITE" 2>/dev/null); fi
[ -d "$SDIR/tests" ] || { echo "no suite at $SUITE (looked in $SUITES)" >&2; exit 2; }
SNAME=$(basename "$SDIR")
TCLSH=$(command -v tclsh8.6 || command -v tclsh8.7 || command -v tclsh8.5 || command -v tclsh) || { echo "tclsh missing" >&2; exit 2; }
say() { [ "$QUIET" = 1 ] || echo "$@" >&2; }

# ---------------------------------------------------------------- the files of a suite
static_cases() { grep -cE '^[[:space:]]*test[[:space:]]+[{"$[]' "$1"; }
# shellcheck disable=SC2012 # The suites have plain file names.
all_files() { # every runnable test file, as FILE names
  (cd "$SDIR/tests" || exit
   ls unit/*.tcl unit/type/*.tcl unit/cluster/*.tcl integration/*.tcl 2>/dev/null | sed 's/\.tcl$//' | grep -v -e 'list-common$'
   ls cluster/tests/*.tcl 2>/dev/null | sed 's/\.tcl$//; s#cluster/tests/#cluster/#'
   ls sentinel/tests/*.tcl 2>/dev/null | sed 's/\.tcl$//; s#sentinel/tests/#sentinel/#')
}
path_of() { case $1 in cluster/*|sentinel/*) echo "$SDIR/tests/${1%%/*}/tests/${1#*/}.tcl";; *) echo "$SDIR/tests/$1.tcl";; esac; }
# shellcheck disable=SC2254 # The argument may be a glob.
expand() { # one FILE argument -> names
  local a=$1
  case $a in
    @all) all_files;;
    @unit) all_files | grep -E '^unit/[^/]+$';;
    @type) all_files | grep -E '^unit/type/';;
    @unitcluster) all_files | grep -E '^unit/cluster/';;
    @integration) all_files | grep -E '^integration/';;
    @cluster) all_files | grep -E '^cluster/';;
    @sentinel) all_files | grep -E '^sentinel/';;
    @file:*) while read -r l _; do [ -n "$l" ] && case $l in '#'*) ;; *) expand "$l";; esac; done <"${a#@file:}";;
    *) a=${a#tests/}; a=${a%.tcl}; a=${a/#cluster\/tests\//cluster/}; a=${a/#sentinel\/tests\//sentinel/}
       local m; m=$(all_files | while read -r f; do case $f in $a) echo "$f";; cluster/$a*|sentinel/$a*) ;; esac; done)
       [ -z "$m" ] && case $a in cluster/*|sentinel/*) m=$(all_files | while read -r f; do case $f in $a*) echo "$f";; esac; done);; esac
       if [ -n "$m" ]; then echo "$m"; else echo "no such test file: $1" >&2; fi;;
  esac
}
if [ "$LIST" = 1 ]; then all_files | while read -r f; do printf '%s\t%s\t%s\n' "$SNAME" "$f" "$(static_cases "$(path_of "$f")")"; done; exit 0; fi
[ -n "$SERVER" ] || { echo "--server is required" >&2; exit 2; }
[ ${#FILES[@]} -gt 0 ] || { echo "no FILE given" >&2; exit 2; }
LISTED=(); for f in "${FILES[@]}"; do while read -r x; do [ -n "$x" ] && LISTED+=("$x"); done < <(expand "$f"); done
[ ${#LISTED[@]} -gt 0 ] || exit 2

# ---------------------------------------------------------------- commands -> absolute
abs_cmd() { # Makes the file names in a command absolute, and looks up the program in PATH.
  local out='' w first=1 p
  for w in $1; do
    if [ $first = 1 ]; then first=0
      if [ -e "$w" ]; then w=$(cd "$(dirname "$w")" && pwd)/$(basename "$w"); else p=$(command -v "$w") && w=$p; fi
    elif [ "${w#-}" = "$w" ] && [ "${w#/}" = "$w" ] && [ -e "$w" ]; then w=$(readlink -f "$w"); fi
    out="$out $w"
  done; echo "${out# }"
}
SERVER=$(abs_cmd "$SERVER")
[ -n "$SENTINEL" ] && SENTINEL=$(abs_cmd "$SENTINEL")
CLI=$(abs_cmd "${CLI:-redis-cli}"); BENCH=$(abs_cmd "${BENCH:-redis-benchmark}")
CHKAOF=$(abs_cmd "${CHKAOF:-redis-check-aof}"); CHKRDB=$(abs_cmd "${CHKRDB:-redis-check-rdb}")
mkdir -p "$OUT/logs" || exit 2; OUT=$(readlink -f "$OUT")
[ -n "$BASE" ] && BASE=$(readlink -f "$BASE")

# ---------------------------------------------------------------- isolation
# A network namespace is mandatory: some test files contain external addresses, and the servers listen on all interfaces.
command -v ip >/dev/null || { echo "iproute2 is missing: the suites must run in a separate network namespace" >&2; exit 2; }
if unshare -n -p --fork --mount-proc --kill-child true 2>/dev/null; then UNSHARE="unshare -n -p --fork --mount-proc --kill-child"
elif unshare -U -r -n -p --fork --mount-proc --kill-child true 2>/dev/null; then UNSHARE="unshare -U -r -n -p --fork --mount-proc --kill-child"
else echo "unshare is not permitted: the suites must run in a separate network namespace" >&2; exit 2; fi

# ---------------------------------------------------------------- scratch tree
wrapper() { # NAME CMD [TRAILING ARG]
  printf '#!/bin/sh\nexec %s "$@"%s\n' "$2" "${3:+ $3}" >"$1"; chmod +x "$1"
}
build_tree() { # ROOT
  local r=$1 p; mkdir -p "$r/src" "$r/tests"
  (cd "$SDIR" && tar -cf - --exclude=./tests/modules --exclude=./tests/tmp ./tests ./utils/gen-test-certs.sh 2>/dev/null) | tar -xf - -C "$r"
  mkdir -p "$r/tests/tmp" "$r/tests/cluster/tmp" "$r/tests/sentinel/tmp"
  for p in redis valkey; do
    if [ $LINK = 1 ] && [ "${SERVER#* }" = "$SERVER" ]; then ln -s "$SERVER" "$r/src/$p-server"; else wrapper "$r/src/$p-server" "$SERVER"; fi
    if [ -n "$SENTINEL" ]; then wrapper "$r/src/$p-sentinel" "$SENTINEL"; else wrapper "$r/src/$p-sentinel" "$SERVER" --sentinel; fi
    wrapper "$r/src/$p-cli" "$CLI"; wrapper "$r/src/$p-benchmark" "$BENCH"
    wrapper "$r/src/$p-check-aof" "$CHKAOF"; wrapper "$r/src/$p-check-rdb" "$CHKRDB"
  done
}

# Patches the scratch copy of the harness. A pattern that does not match is logged as PATCH-MISS.
#  1. Line-buffer stdout, so that a killed run still shows its results.
#  2. With --durable, report an error outside a test once and continue after the server block.
#     Unpatched, the harness pops its server stack twice and exits.
#  3. Report an exception at file level as an error instead of exiting the harness client.
#  4. Make the start-up timeout configurable. Unpatched, a cluster or Sentinel file aborts if a
#     restart takes 5 seconds, which can happen on a busy machine. In the other files, also stop
#     waiting when the server has exited.
#  5. For cluster and Sentinel files, take ports from the environment, print machine-readable
#     results and retry a failed start 3 times.
#  6. In external mode, do not turn on the AOF for a block, because Raft mode refuses that.
#  7. Before picking a node as another primary, ask it for its role, which may not have spread yet.
write_edits() { # DIR
cat >"$1/edit.tcl" <<'TCL'
proc slurp f {set h [open $f]; fconfigure $h -translation binary; set d [read $h]; close $h; return $d}
proc spit {f d} {set h [open $f w]; fconfigure $h -translation binary; puts -nonewline $h $d; close $h}
# edit FILE PATTERN HOW TEXT ?AFTER?: the first line that matches PATTERN (after the first line that matches AFTER)
#   HOW: before | after | line (replace the line) | part (replace what PATTERN matches)
proc edit {f pat how text {anchor ""}} {
    if {![file exists $f]} return
    set lines [split [slurp $f] "\n"]; set at 0
    if {$anchor ne ""} {set at [lsearch -regexp $lines $anchor]; if {$at < 0} {puts "PATCH-MISS $f: $anchor"; return}; incr at}
    set i [lsearch -regexp -start $at $lines $pat]
    if {$i < 0} {puts "PATCH-MISS $f: $pat"; return}
    switch $how {
        before {set lines [linsert $lines $i $text]}
        after  {set lines [linsert $lines [expr {$i+1}] $text]}
        line   {lset lines $i $text}
        part   {regexp -indices $pat [lindex $lines $i] w; lset lines $i [string replace [lindex $lines $i] {*}$w $text]}
    }
    spit $f [join $lines "\n"]
}
lassign $argv keepgoing short file
set own {
    fconfigure stdout -buffering line
    # True if an error occurred in a server block but outside a test. Removes the block's tags, as a normal exit would.
    proc suite_outside_test {tags} {
        set ::tags [lrange $::tags 0 end-[llength $tags]]
        expr {$::durable && $::cur_test eq ""}
    }
    proc suite_message {assertion text} {expr {$assertion ? [string range $text 10 end] : $text}}
    proc suite_flat text {string map [list \n " " \t " "] $text}
    proc suite_result {kind descr} {
        puts "@@R\t$kind\t[expr {[info exists ::suite_t0] ? [clock milliseconds]-$::suite_t0 : {}}]\t[suite_flat $descr]"
    }
    proc suite_gone {pid stdout config} { # Reports a server that exited before it was ready, unless its port was in use.
        if {![catch {exec kill -0 $pid}] || [regexp -- " PID: $pid" [exec cat $stdout]]} {return 0}
        if {[regexp {Failed listening on port} [exec cat $stdout]]} {return 0}
        start_server_error $config "server process $pid exited before it was ready:\n[exec tail -n 20 $stdout]\n[exec tail -n 20 [file dirname $stdout]/stderr]"
        return 1
    }
}
set H tests/test_helper.tcl; set I tests/instances.tcl; set S tests/support/server.tcl
foreach f [list $H $I] {if {[file exists $f]} {spit $f "$own\n[slurp $f]"}}

set block {assertion && ...durable}
edit $S {string range .error} line {set msg $error; lappend details "EXCEPTION outside a test, in $::curfile"} $block
edit $S {send_data_packet .* err} after {return ""} $block
edit $S {!.assertion && ...durable} part {[suite_outside_test $tags]}
edit tests/support/test.tcl {\[string range .error 10 end\]} part {[suite_message $assertion $error]}
edit $H {^ *source .path} line {
    if {[catch {source $path} suite_err suite_opts]} {
        if {!$::durable} {return -options $suite_opts $suite_err}
        send_data_packet $::test_server_fd err "EXCEPTION at file level, in $path\n$suite_err\n$::errorInfo"
        foreach suite_srv [lreverse $::servers] {catch {kill_server $suite_srv}}
        set ::servers {}; set ::tags {}; set ::cur_test ""
    }}
edit $S {120.1000} part {$::env(SUITE_START_TIMEOUT)*1000}
edit $S {^ *after .checkperiod} before {if {[suite_gone $pid $stdout $config_file]} break}
edit $S {foreach .param val. .overrides} after {if {$param eq "appendonly"} continue} {^proc run_external_server_test}
# The harness makes 20 attempts per second.
edit $S {^proc server_is_up} after {set retrynum [expr {max($retrynum, $::env(SUITE_START_TIMEOUT)*20)}]}

edit $I {^set ::sentinel_base_port} line {set ::sentinel_base_port $::env(SUITE_PORT); set ::curfile {}}
edit $I {^set ::(redis|valkey)_base_port} part [expr {[file exists tests/support/valkey.tcl] ? "set ::valkey_base_port \$::env(SUITE_PORT); #" : "set ::redis_base_port \$::env(SUITE_PORT); #"}]
edit $I {_port_count [0-9]+} part {_port_count 300}
edit $I {retry 100} part {retry 3}
edit $I {clock format} before {set ::suite_descr $descr; set ::suite_t0 [clock milliseconds]}
edit $I {colorstr green OK} after {suite_result ok $descr}
edit $I {colorstr red .msg} after {suite_result err $descr}
edit $I {FAILED: caught} after {
    if {![info exists ::suite_descr]} {set ::suite_descr {(before the first test)}}
    unset -nocomplain ::suite_t0
    suite_result error "EXCEPTION in or after: $::suite_descr: [string range $err 0 200]"}
edit $I {catch . source .test} before {set ::curfile $test}
edit tests/support/cluster.tcl {eq "-"} part {eq "-" && [lindex [[dict get $node link] role] 0] eq "master"} notfor_slot
if {$short ne ""} {
    set path tests/[regsub {^cluster/} $file {&tests/}].tcl
    foreach row [split [slurp $short] "\n"] {
        lassign [split $row "\t"] unit name rounds fewer
        if {$unit eq $file} {edit $path "\\m$rounds\\M" part $fewer $name}
    }
    # File 25 does not wait for the roles to spread, and relies on the time that 20 nodes take.
    if {[regexp {^cluster/(?!25)} $file] && [regexp {create\w* (\d+) (\d+)} [slurp $path] -> primaries replicas]} {
        edit tests/cluster/run.tcl {instances_count 20} part "instances_count [expr {max(3, $primaries+$replicas)}]"
    }
}
if {$keepgoing} {
    edit $I {return -code continue} part return
    edit $I {error .error .::errorInfo} line "puts \"FAILED: exception: \$error\"; suite_result err \$descr; return"
}
TCL
}

# ---------------------------------------------------------------- one file
stray_pids() { # processes whose working directory is in the scratch tree
  local p c; for p in /proc/[0-9]*; do c=$(readlink "$p/cwd" 2>/dev/null) || continue
    case $c in "$1"|"$1"/*) [ "${p#/proc/}" != "$$" ] && [ "${p#/proc/}" != "$BASHPID" ] && echo "${p#/proc/}";; esac; done; }

run_one() { # FILE SLOT
  local f=$1 slot=$2 kind=unit root log port rc t0 t1 args id
  case $f in cluster/*) kind=cluster;; sentinel/*) kind=sentinel;; esac
  id=${f//\//__}; log=$OUT/logs/$SNAME.$id.log
  root=$(mktemp -d "${TMPDIR:-/tmp}/suite.XXXXXX"); port=$((PORT0+slot*400))
  build_tree "$root"; : >"$log"
  if [ $PATCH = 1 ]; then
    write_edits "$root"
    (cd "$root" && "$TCLSH" edit.tcl $KEEPGOING "$SHORT" "$f") >>"$log" 2>&1 || echo "PATCH-MISS editing failed" >>"$log"
  fi
  for k in ${OMIT[@]+"${OMIT[@]}"}; do
    sed -i "/^$k /d" "$root"/tests/assets/*.conf; sed -i "/puts \$cfg \"$k /d; /^ *\"$k [^\"]*\"\$/d" "$root"/tests/instances.tcl "$root"/tests/*/run.tcl
  done
  [ $TLS = 1 ] && cp -r "$OUT/.tls/tests/tls" "$root/tests/tls"
  case $kind in
    unit) args=(tests/test_helper.tcl --single "$f" --clients "$CLIENTS" --baseport $((port+32)) --portcount 360 --timeout "$STALL" --dont-clean)
          [ $PATCH = 1 ] && args+=(--durable)
          [ -n "$TAGS" ] && args+=(--tags "$TAGS")
          args+=(${ONLY[@]+"${ONLY[@]}"} ${SKIPT[@]+"${SKIPT[@]}"});;
    *)    args=("tests/$kind/run.tcl" --single "${f#*/}.tcl" --dont-clean);;
  esac
  [ $TLS = 1 ] && args+=(--tls)
  args+=(${CONF[@]+"${CONF[@]}"} ${EXTRA[@]+"${EXTRA[@]}"})
  t0=$(date +%s)
  ( cd "$root" || exit 99
    export SUITE_PORT=$port SUITE_START_TIMEOUT=$STARTT TERM=dumb
    # The protected-mode tests need a non-loopback address. This one has no route out of the namespace.
    # shellcheck disable=SC2016,SC2086 # The inner shell expands its script; UNSHARE holds several words.
    timeout -s KILL "$WALL" $UNSHARE bash -c 'ip link set lo up; { ip link add v0 type veth peer name v1 && ip addr add 192.0.2.1/24 dev v0 && ip link set v0 up && ip link set v1 up; } 2>/dev/null; "$@"; exit $?' x ${GROUP[@]+"${GROUP[@]}"} "$TCLSH" "${args[@]}"
  ) </dev/null >>"$log" 2>&1
  rc=$?; t1=$(date +%s)
  # shellcheck disable=SC2086 # One word per process.
  { local left; left=$(stray_pids "$root"); [ -n "$left" ] && { echo "killing left-over processes: $left" >>"$log"; kill -9 $left 2>/dev/null; }; }
  # ---- results
  awk -v suite="$SNAME" -v file="$f" -v kind=$kind -v rc=$rc -v secs=$((t1-t0)) -v st="$(static_cases "$(path_of "$f")")" \
      -v tests="$OUT/.tests.$id" -v sum="$OUT/.sum.$id" -v base="$BASE" '
    function emit(r,ms,n){ gsub(/\t/," ",n); printf "%s\t%s\t%s\t%s\t%s\n",suite,file,r,ms,n >tests
                           n=key(n); if (r=="ok") { if (!(n in badname)) okname[n]=1 } else { badname[n]=1; delete okname[n] } }
    function key(n){ gsub(/#[0-9]+/,"#",n); return n }  # psync2 puts random instance numbers into its names
    BEGIN { printf "" >tests
      if (base!="") while ((getline l < base) > 0) { split(l,c,"\t"); if (c[2]==file) { if (c[3]=="ok") bok[key(c[5])]=1; else bbad[key(c[5])]=1 } }
      for (n in bbad) delete bok[n] }
    { sub(/\r$/,"") }
    kind!="unit" && /^@@R\t/ { split($0,c,"\t"); emit(c[2],c[3],c[4]); if (c[2]=="ok") ok++; else if (c[2]=="err") bad++; else errs++; next }
    kind!="unit" && /GOOD! No errors|WARNING [0-9]+ test\(s\) failed/ { done=1 }
    kind!="unit" && /no files matched glob pattern "\*\/log.txt"/ { if (!done) { errs++; emit("error","","no instance wrote its logfile (log.txt in dir): the harness exits with this error"); note="no log.txt"; done=1 } }
    kind!="unit" && /Aborting the test/ { errs++; getline; sub(/^>+ /,""); emit("error","","harness aborted: " $0); next }
    kind!="unit" && /has leaked fds/ { errs++; emit("error","",$0) }
    kind!="unit" && /\*\*\* Crash report found/ { errs++; emit("error","",$0) }
    kind=="unit" && /^\[ok\]: / { s=substr($0,7); ms=""; if (match(s,/ \([0-9]+ ms\)$/)) { ms=substr(s,RSTART+2,RLENGTH-6); s=substr(s,1,RSTART-1) } emit("ok",ms,s); ok++ }
    kind=="unit" && /^\[err\]: / { s=substr($0,8); if (match(s,/ in tests\/[^ ]*\.tcl$/) && s !~ /^EXCEPTION /) { emit("err","",substr(s,1,RSTART-1)); bad++ } else { emit("error","",s); errs++ } }
    kind=="unit" && /^\[skip\]: / { emit("skip","",substr($0,9)); sk++ }
    kind=="unit" && /^\[ignore\]: / { emit("ignore","",substr($0,11)); ig++ }
    kind=="unit" && /^\[exception\]: / { emit("exception","",substr($0,14)); exc=1 }
    kind=="unit" && /^\[TIMEOUT\]: / { to=1; note="no progress" }
    kind=="unit" && / done\]: / { done=1 }
    /^PATCH-MISS/ { miss++ }
    END { if (base!="") for (n in bok) { nb++; if (!(n in okname)) lost++ }
      if (rc==137 || rc==124) { to=1; note="wall limit" }
      s = to ? "TIMEOUT" : exc ? "EXCEPTION" : (ok+bad+errs+sk+ig==0 && !done) ? "NORUN" : (!done) ? "EXCEPTION" : (bad+errs>0) ? "FAIL" : "PASS"
      if (miss) note=note (note?"; ":"") miss " harness patches did not apply"
      printf "%s\t%s\t%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%s\t%s\t%s\n",suite,file,s,ok,bad,errs,sk,ig,ok+bad,st,secs,(base!=""?nb+0:"-"),(base!=""?lost+0:"-"),note >sum
    }' "$log"
  if [ $KEEP = 1 ]; then echo "scratch: $root" >>"$log"; else rm -rf "$root"; fi
  say "$(awk -F'\t' '{printf "%-9s %-42s ok %-4d fail %-3d err %-3d skip %d ign %d  %ds %s",$3,$2,$4,$5,$6,$7,$8,$11,$14}' "$OUT/.sum.$id")"
  # CI keeps only the console output, so print the end of the log if the file did not finish.
  case $(cut -f3 "$OUT/.sum.$id") in
    PASS|FAIL) ;;
    *) say "$(grep -av -e '^@@R' -e '^killing stale instance' "$log" | tail -n 20 | sed 's/^/    /')";;
  esac
}

# ---------------------------------------------------------------- all files
if [ $TLS = 1 ] && [ ! -s "$OUT/.tls/tests/tls/server.crt" ]; then # Once per output directory, because generating DH parameters is slow.
  mkdir -p "$OUT/.tls"; (cd "$OUT/.tls" && bash "$SDIR/utils/gen-test-certs.sh") >"$OUT/logs/gen-test-certs.log" 2>&1
fi
HDR='suite\tfile\tstatus\tpassed\tfailed\terrors\tskipped\tignored\texecuted\tstatic_cases\tseconds\tbase_ok\tlost\tnote\n'
rm -f "$OUT"/.sum.* "$OUT"/.tests.*
say "suite $SNAME, server: $SERVER, ${#LISTED[@]} files, jobs $JOBS, each in its own network namespace"
if [ "$JOBS" -le 1 ]; then for f in "${LISTED[@]}"; do run_one "$f" 0; done
else
  declare -A SLOT
  for f in "${LISTED[@]}"; do
    while :; do for s in $(seq 0 $((JOBS-1))); do [ -z "${SLOT[$s]:-}" ] || ! kill -0 "${SLOT[$s]}" 2>/dev/null && break 2; done; sleep 0.3; done
    run_one "$f" "$s" & SLOT[$s]=$!
  done; wait
fi
printf '%b' "$HDR" >"$OUT/summary.tsv"; printf 'suite\tfile\tresult\tms\tname\n' >"$OUT/tests.tsv"
for f in "${LISTED[@]}"; do id=${f//\//__}
  cat "$OUT/.sum.$id" >>"$OUT/summary.tsv" 2>/dev/null || printf '%s\t%s\tNORUN\t0\t0\t0\t0\t0\t0\t0\t0\t-\t-\tno result\n' "$SNAME" "$f" >>"$OUT/summary.tsv"
  cat "$OUT/.tests.$id" >>"$OUT/tests.tsv" 2>/dev/null
done
rm -f "$OUT"/.sum.* "$OUT"/.tests.*
awk -F'\t' 'NR>1 {f++; p+=$4; b+=$5; e+=$6; s+=$7; g+=$8; t+=$11; st[$3]++; lost+=$13}
  END {printf "TOTAL files %d  passed %d failed %d errors %d skipped %d ignored %d  %ds  [",f,p,b,e,s,g,t; for (k in st) printf " %s:%d",k,st[k]; print " ]"}' "$OUT/summary.tsv"
awk -F'\t' 'NR>1 && $3!="PASS" {bad=1} END {exit bad}' "$OUT/summary.tsv"
