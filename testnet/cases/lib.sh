# Common to the cases: a federation of real processes in a folder of its own, and a verdict.
#   HN=FILE    the program; without it, it is built
# `.` it first. What a case starts is killed when it ends, however it ends, and its folder goes.
set -u
SCRIPT=$(cd "$(dirname "$0")" && pwd)/run.sh
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
[ -z "${HN:-}" ] || HN=$(realpath "$HN")
W=$(mktemp -d) && cd "$W" || exit 1
declare -A PID=() ADDRESS=() # by hospital
HELPERS=()                   # process ids of anything else
FAILED=

# expect WHAT EXPECTED GOT compares. EXPECTED is a text, a pattern such as "*clock*", or a
# bound such as "<= 10".
expect() {
  local right=
  case $2 in
  "<= "* | ">= "*) [[ $3 =~ ^[0-9]+$ ]] && (("$3 $2")) && right=yes ;;
  *) [[ $3 == $2 ]] && right=yes ;;
  esac
  if [ -n "$right" ]; then
    echo "ok   $1"
  else
    echo "FAIL $1: expected $2, got ${3:-nothing}"
    FAILED=yes
  fi
}

# end clears away, and says the verdict in the last line.
end() {
  local status=$?
  trap '' INT TERM
  [[ $status = 0 && -z $FAILED || $status = 77 || $status = 130 ]] || tell
  {
    for p in "${PID[@]}" "${HELPERS[@]}"; do kill -9 "$p"; done
    wait
  } 2>/dev/null
  umount "$W"/mounted 2>/dev/null
  rm -rf "$W"
  case $status in
  0) [ -z "$FAILED" ] && echo PASS && exit 0 ;;
  77) exit 77 ;; # left out
  esac
  echo FAIL
  exit 1
}
trap end EXIT
trap 'exit 130' INT TERM

# tell shows the last words of each hospital.
tell() {
  for log in "$W"/*.log; do
    [ -f "$log" ] && tail -n 4 "$log" | cut -c1-300 | sed "s/^/     $(basename "$log" .log): /"
  done
}

# isolate runs the case again with a network, mounts and processes of its own, which are
# gone with it. Where the machine does not allow that, the case is left out.
isolate() {
  [ -n "${ISOLATED:-}" ] && mount -t tmpfs none /run && ip link set lo up && return
  local own=(--net --mount --pid --fork --kill-child --mount-proc)
  [ "$(id -u)" = 0 ] || own+=(--map-root-user)
  unshare "${own[@]}" sh -c 'mount -t tmpfs none /run && ip netns add a && ip netns exec a nft list ruleset' >/dev/null 2>&1 ||
    leave_out "it needs ip, nft and the right to make namespaces"
  cd "$ROOT" && rm -rf "$W"
  ISOLATED=yes exec unshare "${own[@]}" bash "$SCRIPT"
}

leave_out() {
  echo "left out: $*"
  exit 77
}

# build FILE FLAGS... builds the program as it is, or changed by the flags.
build() { (cd "$ROOT" && CGO_ENABLED=0 go build -o "$@"); }

# last_release sets RELEASED to the program of release 0.17.0, unless it names one, and HN to this one.
last_release() {
  [ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
  [ -z "${RELEASED:-}" ] || return 0
  git -C "$ROOT" cat-file -e 3fc57ca9 2>/dev/null || leave_out "this clone lacks the history of release 0.17.0 (git fetch --unshallow)"
  RELEASED=$W/released
  mkdir source && git -C "$ROOT" archive 3fc57ca9 | tar -x -C source || exit 1
  ROOT=$W/source build "$RELEASED" -buildvcs=false ./cmd/hospital-node || exit 1
}

# federation NAME...: homes, cards, a signed roster, and the study: ROUNDS rounds with ticks
# of TICK, and further lines in STUDY.
federation() {
  [ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
  # An address of this run alone: 127.0.0.0/8 is this machine.
  local n ip=127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1)) port=$((RANDOM % 20000 + 10000)) i=0
  for n; do
    i=$((i + 1))
    ADDRESS[$n]=${ADDRESS[$n]:-/ip4/$ip.$i/tcp/$port}
    "$HN" init --home "$n" ${LISTEN:---listen ${ADDRESS[$n]}} --address "${ADDRESS[$n]}" --quiet >/dev/null || exit 1
  done
  printf 'task = "synthetic"\nrounds = %s\ntick = "%s"\n%s\n' "${ROUNDS:-30}" "${TICK:-50ms}" "${STUDY:-}" >study.toml
  roster "$@"
}

# roster NAME...: everybody signs a new roster, made with the flags in ROSTER.
roster() {
  local n
  for n; do "$HN" id --home "$n" >"$n.card" || exit 1; done
  rm -f new.toml
  "$HN" cluster new ${ROSTER:-} "${@/%/.card}" --quiet --out new.toml >/dev/null || exit 1
  for n; do "$HN" cluster sign --home "$n" new.toml --quiet >/dev/null || exit 1; done
  for n; do cp new.toml "$n/roster.toml" && cp study.toml "$n/"; done
}

# start NAME [FLAG...] runs its node; what it says is in NAME.log. BEFORE is put before the
# command. On a network it runs in its own namespace. An empty EXACT leaves out --exact.
start() {
  local n=$1
  shift
  local before=(${BEFORE:-})
  [ -z "${ISOLATED:-}" ] || [ ! -e "/run/netns/$n" ] || before=(ip netns exec "$n" "${before[@]}")
  "${before[@]}" "$HN" run --home "$n" --study "$n/study.toml" ${EXACT---exact} "$@" >>"$n.log" 2>&1 &
  PID[$n]=$!
}
start_all() { for n; do start "$n"; done; }

# stop NAME... kills nodes as a power cut does.
stop() { for n; do kill -9 "${PID[$n]}" && wait "${PID[$n]}" || :; done 2>/dev/null; }

# within SECONDS COMMAND...: until it succeeds. An idle machine needs at most so long; a busy one has PATIENCE times that.
PATIENCE=${PATIENCE:-6}
within() { by $((SECONDS + $1 * PATIENCE)) "${@:2}"; }
by() { # MOMENT COMMAND...
  local end=$1
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.1
  done
}

# What can be waited for, and counted.
ended() { ! kill -0 "${PID[$1]}" 2>/dev/null; }
says() { grep -qiE -- "$2" "$1.log" 2>/dev/null; }    # NAME PATTERN
sums() { grep -c "^round .*sum of ${2:-}" "$1.log"; } # NAME [HOSPITALS]
has_sums() { [ "$(sums "$1" "${3:-}")" -ge "$2" ]; }  # NAME COUNT [HOSPITALS]
yes_no() { if "$@"; then echo yes; else echo no; fi; }

# more_sums SECONDS NAME COUNT [HOSPITALS]: until it has so many more.
more_sums() { within "$1" has_sums "$2" $(($(sums "$2" "${4:-}") + $3)) "${4:-}"; }

# finish SECONDS NAME...: they all end the study by then, with one model.
finish() {
  local end=$((SECONDS + $1 * PATIENCE)) codes=() n
  shift
  for n; do
    if by "$end" ended "$n"; then wait "${PID[$n]}" && codes+=(0) || codes+=($?); else codes+=("$n still runs"); fi
  done
  expect "$* finish the study" "$(printf '0 %.0s' "$@")" "$(printf '%s ' "${codes[@]}")"
  expect "they have one model" 1 "$(for n; do sha256sum <"$n/model.json" || echo "$n has none"; done 2>/dev/null | sort -u | wc -l)"
}

# relink OUT VARIABLE=VALUE builds the program with a string variable set by the linker. Unlike change, it compiles nothing again.
relink() { build "$W/$1" -ldflags "-s -w -X $2" ./cmd/hospital-node || exit 1; }

# change OUT FILE SCRIPT... builds the program with each of some source files changed by its script of sed.
change() {
  local name=$1 replaced=
  shift
  while [ $# != 0 ]; do
    sed -E "$2" "$1" >"changed-$#.go"
    if cmp -s "$1" "changed-$#.go"; then echo "FAIL nothing to change in $1" && exit 1; fi
    replaced+="${replaced:+, }\"$1\": \"$W/changed-$#.go\""
    shift 2
  done
  echo "{\"Replace\": {$replaced}}" >overlay.json
  build "$W/$name" -overlay "$W/overlay.json" ./cmd/hospital-node || exit 1
}

# network NAME...: a namespace with an Ethernet for each, after isolate.
SIZE=0
join() { # NAME: its address is 10.9.0.1 for the first
  SIZE=$((SIZE + 1))
  ADDRESS[$1]=/ip4/10.9.0.$SIZE/tcp/4001
  ip -n "$1" addr add "10.9.0.$SIZE/24" dev eth0 && ip -n "$1" link set eth0 up && ip -n "$1" link set lo up
}
network() {
  local n
  ip link add switch type bridge && ip link set switch up
  for n; do
    ip netns add "$n" && ip link add "to-$n" type veth peer name eth0 netns "$n" && ip link set "to-$n" master switch up && join "$n" || exit 1
  done
}

# wire NAME FLAG...: one more, behind a line that has faults (testnet/cases/wire).
wire() {
  local n=$1
  shift
  build "$W/wire" ./testnet/cases/wire || exit 1
  "$W/wire" "$@" "to-$n" "at-$n" >wire.log 2>&1 &
  HELPERS+=($!)
  within 5 grep -q ready wire.log || leave_out "it needs /dev/net/tun: $(cat wire.log)"
  ip netns add "$n" && ip link set "at-$n" netns "$n" name eth0 &&
    ip link set "to-$n" master switch up && join "$n" || exit 1
}

# rule NAME RULE: a rule of nft for what a hospital sends and gets. no_rule takes all away.
rule() { ip netns exec "$1" nft "add table inet t; add chain inet t i { type filter hook input priority 0; }; add rule inet t i $2"; }
no_rule() { ip netns exec "$1" nft delete table inet t; }

# idle COUNT NAME...: so many connections to each hospital from a stranger who says nothing.
idle() {
  local count=$1 n host port
  shift
  (
    ulimit -n 4096
    for n; do
      IFS=/ read -r _ _ host _ port <<<"${ADDRESS[$n]}"
      for ((i = 0; i < count; i++)); do exec {connection}<>"/dev/tcp/$host/$port"; done
    done 2>/dev/null
    exec sleep 600
  ) &
  HELPERS+=($!)
}

# garbage NAME...: connections that send random bytes, without a pause.
garbage() {
  while :; do
    for n; do
      IFS=/ read -r _ _ host _ port <<<"${ADDRESS[$n]}"
      head -c 1400 /dev/urandom >"/dev/tcp/$host/$port"
      sleep 0.01
    done
  done 2>/dev/null &
  HELPERS+=($!)
}

# Nodes as services, which stay; people propose studies and approve them.
#
# service NAME... runs them.
service() { for n; do "$HN" run --home "$n" >>"$n.log" 2>&1 & PID[$n]=$!; done; }
answers() { "$HN" study list --home "$1" >/dev/null 2>&1; }
services() { # NAME...: until they answer people
  service "$@"
  for n; do within 30 answers "$n" || { echo "FAIL $n does not answer" && exit 1; }; done
}

# study NAME ROUNDS HOSPITAL...: the first one proposes a study over invented rows, all approve it.
study() {
  local name=$1 n
  printf 'name = "%s"\ntask = "synthetic"\nrounds = %s\ntick = "50ms"\n' "$name" "$2" >"$name.toml"
  shift 2
  "$HN" study propose "$name.toml" --exact --home "$1" >/dev/null || exit 1
  for n in "${@:2}"; do within 30 approves "$n" "$name" || { echo "FAIL $n cannot approve $name" && exit 1; }; done
}
approves() { "$HN" study show "$2" --home "$1" && "$HN" study approve "$2" --exact --home "$1"; } >/dev/null 2>&1
in_round() { "$HN" study list --home "$1" | grep -q "^$2 .*Round $3"; }
holds() { [ -s "$1/results/$2/model.json" ]; } # HOSPITAL STUDY

# results STUDY HOSPITAL...: they all come to hold one result.
results() {
  local name=$1 n
  shift
  for n; do expect "$n has the result of $name" yes "$(yes_no within 90 holds "$n" "$name")"; done
  expect "it is one result" 1 "$(for n; do sha256sum <"$n/results/$name/model.json"; done 2>/dev/null | sort -u | wc -l)"
}
