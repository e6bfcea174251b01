#!/usr/bin/env bash
# Runs the cases that are named, three at a time: all.sh [NAME...]
# Without a name it runs all but those that take minutes to build other programs.
#   HN=FILE    the program; without it, it is built
set -uo pipefail
[ -z "${HN:-}" ] || HN=$(realpath "$HN")
cd "$(dirname "$0")" || exit 1
out=$(mktemp -d)
set -m # a process group for each, to end all of it

clear_away() {
  trap '' INT TERM
  for group in $(jobs -p); do kill -- "-$group"; done 2>/dev/null
  wait 2>/dev/null
  rm -rf "$out"
}
trap clear_away EXIT
trap 'exit 130' INT TERM

[ -n "${HN:-}" ] || { HN=$out/hospital-node && CGO_ENABLED=0 go build -o "$HN" ../../cmd/hospital-node; } || exit 1
export HN

one() {
  local began=$SECONDS
  trap : TERM # the case clears away, and is waited for
  "./$1/run.sh" >"$out/$1.said" 2>&1
  echo $? >"$out/$1.code"
  { echo "-- $1, $((SECONDS - began)) s" && cat "$out/$1.said"; } >"$out/$1.shown"
  cat "$out/$1.shown"
}

rebuilding='clock|mixed-restore|next-version|rolling-upgrade|two-processors|two-versions'
names=("$@")
[ $# -gt 0 ] || names=($(ls -d -- */run.sh | xargs -n1 dirname | grep -vxE "$rebuilding"))
for name in "${names[@]}"; do
  while [ "$(jobs -rp | wc -l)" -ge 3 ]; do wait -n; done
  one "$name" &
done
wait

failed=() left=()
for name in "${names[@]}"; do
  case $(cat "$out/$name.code") in
  0) ;;
  77) left+=("$name") ;;
  *) failed+=("$name") ;;
  esac
done
[ ${#left[@]} = 0 ] || echo "left out on this machine: ${left[*]}"
[ ${#failed[@]} = 0 ] || { echo "failed: ${failed[*]}" && exit 1; }
