#!/usr/bin/env bash
# Two of four hospitals run an earlier release, each in turn. They join one federation and make a key together;
# studies that the versions compute alike run, the others wait and say for which version, and run once all have upgraded.
. "$(dirname "$0")/../lib.sh"
declare -A RELEASES=([0.1.0]=7e290bb [0.2.0]=f3743021 [0.3.0]=b4b9b043)
for commit in "${RELEASES[@]}"; do
  git -C "$ROOT" cat-file -e "$commit^{commit}" 2>/dev/null || leave_out "this clone lacks the history with release $commit (git fetch --unshallow)"
done
command -v python3 >/dev/null || leave_out "it needs python3"
[ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1

for version in 0.1.0 0.2.0 0.3.0; do
  echo "beside $version:"
  mkdir old "$version" && git -C "$ROOT" archive "${RELEASES[$version]}" | tar -x -C old &&
    (cd old && CGO_ENABLED=0 go build -buildvcs=false -o ../released ./cmd/hospital-node) || exit 1
  rm -rf old
  (cd "$version" && PYTHONPATH=$ROOT/testnet/cases python3 -B -u "$(dirname "$SCRIPT")/versions.py" "$W/released" "$HN" "$version") || FAILED=yes
done
