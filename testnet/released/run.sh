#!/usr/bin/env bash
# Checks that the programs and data of every release work with the project in the current directory. It prints a line for each check,
# and exits with 1 if one fails.
#
#   testnet/released/run.sh [RELEASE...] [PART...] [--record]     by default all releases, and all their parts
#
# HN names a program that is built already, PATIENCE=3 triples the timeouts, and KEEP=1 keeps the homes with the nodes' logs.
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
export PYTHONDONTWRITEBYTECODE=1 OMP_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1

# Each line has a release and its parts.
kits="7e290bb go cli homes python
f3743021 homes cli routes clients
b4b9b043 homes cli routes clients library
ffc1f94e homes cli clients library
e91a8663 homes cli clients library
cf02d8b1 homes cli sweeps clients library secagg
409c59f6 homes cli sweeps library secagg
5d1c67df homes cli sweeps library secagg
8a4c6ed5 homes cli sweeps library secagg
1e151482 homes cli sweeps sharing
33c0b2eb homes cli sweeps
88bedf9d homes cli sweeps
3daeb08f homes cli sweeps
d09786e6 homes cli
6395bfb9 homes cli scripts
49ade4c7 names homes archives library scripts"

refuse() { echo "run.sh: $*" >&2; exit 2; }
[ "$(sed -n 's/^module //p' go.mod 2>/dev/null)" = consilium ] || refuse "run this in the project's root"

releases=
parts=
record=
for argument; do
  if [ "$argument" = --record ]; then
    record=$argument
  elif cut -d' ' -f1 <<<"$kits" | grep -qxF -- "$argument"; then
    releases+=" $argument"
  elif tr ' ' '\n' <<<"$kits" | grep -qxF -- "$argument"; then
    parts+=" $argument"
  else
    refuse "$argument is neither a release nor a part. These are:"$'\n'"$kits"
  fi
done
[ -z "$record" ] || [ "$(wc -w <<<"$releases")" = 1 ] || refuse "--record needs one release"

work=$(mktemp -d)
trap '[ -n "${KEEP:-}" ] && echo "kept    $work" || rm -rf "$work"' EXIT

# selects LIST WORD: succeeds if the list is empty or has the word.
selects() { [[ -z $1 || " $1 " == *" $2 "* ]]; }

check_names() {
  if "$here/names.sh" "$1" >"$work/$1.names" 2>&1; then
    echo "ok      names: all exported Go names compile"
  else
    sed 's/^/FAILED  names: /' "$work/$1.names"
  fi
}

# check_parts RELEASE PART...: unpacks the release's homes, and hands them to its check.py.
check_parts() {
  local folder=$work/$1
  mkdir "$folder" && tar -xf "$here/$1"/homes.tar.* --no-same-owner -C "$folder" &&
    python3 "$here/$1/check.py" "$folder/hospitals" "${@:2}" $record | tee "$folder/lines" ||
    grep -qs '^FAILED ' "$folder/lines" || echo "FAILED  the checks broke off"
}

# check_kit RELEASE PART...: checks those of the parts that were asked for.
check_kit() {
  local part chosen=()
  echo "== $1"
  for part in "${@:2}"; do
    selects "$parts" "$part" || continue
    if [ "$part" = names ]; then check_names "$1"; else chosen+=("$part"); fi
  done
  [ ${#chosen[@]} = 0 ] || check_parts "$1" "${chosen[@]}"
}

# Kits mostly wait, and each has its own ports, so three run at a time. Each prints its lines when it ends.
check_kits() {
  local release all
  while read -r -u 3 release all; do
    selects "$releases" "$release" || continue
    while [ "$(jobs -rp | wc -l)" -ge 3 ]; do wait -n; done
    { check_kit "$release" $all >"$work/$release.said" 2>&1; cat "$work/$release.said"; } &
  done 3<<<"$kits"
  wait
}

if [ -z "${HN:-}" ] && [ "$parts" != " names" ]; then
  export HN=$work/hospital-node
  CGO_ENABLED=0 go build -buildvcs=false -o "$HN" ./cmd/hospital-node || { echo "FAILED  the program does not build"; exit 1; }
fi

check_kits | tee "$work/all"
awk '/^== / { release = $2 } /^ok / { passed++ } /^FAILED / { failures = failures release ": " $0 "\n"; failed++ }
  END { printf "\n%s%d passed, %d failed\n", failures, passed, failed; exit (failed > 0 || passed == 0) }' "$work/all"
