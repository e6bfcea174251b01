#!/usr/bin/env bash
# Two of four hospitals run on this machine's processor, and two on the other supported one, under qemu. They make a key together, and
# get the same results from every kind of study.
. "$(dirname "$0")/../lib.sh"
case $(go env GOHOSTARCH) in
amd64) other=arm64 qemu=qemu-aarch64 ;;
*) other=amd64 qemu=qemu-x86_64 ;;
esac
{ command -v $qemu && command -v python3; } >/dev/null || leave_out "it needs $qemu and python3"

[ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
GOARCH=$other build "$W/$other" ./cmd/hospital-node || exit 1
printf '#!/bin/sh\nexec %s "%s" "$@"\n' $qemu "$W/$other" >emulated
chmod +x emulated

PYTHONPATH=$ROOT/testnet/cases python3 -B -u "$(dirname "$SCRIPT")/processors.py" "$HN" "$W/emulated" || FAILED=yes
