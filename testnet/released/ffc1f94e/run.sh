#!/usr/bin/env bash
# Checks that what was new in release 0.4.0 (ffc1f94e) works with the project in the current directory.
#
#   testnet/released/ffc1f94e/run.sh [PART...]     names, homes, cli, clients, library; without any: all
#   HN=/path/to/hospital-node …/run.sh               with a program that is built already
#   PATIENCE=3 …/run.sh                              on a slow machine: three times the limits of time
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
if [ ! -f go.mod ] || [ "$(sed -n 's/^module //p' go.mod)" != consilium ]; then
  echo "run this in the project's root: go.mod of module consilium is not here" >&2
  exit 1
fi
work=$(mktemp -d) && trap '[ -n "${KEEP:-}" ] && echo "kept    $work" || rm -rf "$work"' EXIT
export PYTHONDONTWRITEBYTECODE=1 OMP_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1
[ $# != 0 ] || set -- names homes cli clients library

names() {
  if "$here/../names.sh" ffc1f94e >"$work/names" 2>&1; then
    echo "ok      names: all exported Go names compile"
  else
    sed 's/^/FAILED  names: /' "$work/names"
  fi
}

nodes() {
  if [ -z "${HN:-}" ]; then
    export HN=$work/hospital-node
    CGO_ENABLED=0 go build -buildvcs=false -o "$HN" ./cmd/hospital-node || { echo "FAILED  the program does not build"; return; }
  fi
  tar -xJf "$here/homes.tar.xz" --no-same-owner -C "$work" && python3 "$here/check.py" "$work/hospitals" "$@" | tee "$work/part" ||
    grep -q '^FAILED ' "$work/part" || echo "FAILED  the checks broke off"
}

{
  [[ " $* " != *" names "* ]] || names
  [ "$*" = names ] || nodes "$@"
} | tee "$work/all"
passed=$(grep -c '^ok ' "$work/all") failed=$(grep -c '^FAILED ' "$work/all")
echo "$passed passed, $failed failed"
[ "$failed" = 0 ] && [ "$passed" != 0 ]
