#!/usr/bin/env bash
# Four hospitals train with release 0.6.0. One drops out, so the others begin to pledge. They are then killed and upgraded one by one, in
# the middle of their rounds, and the fourth returns with the old release. RELEASED=FILE names that binary; otherwise it is built.
. "$(dirname "$0")/../lib.sh"
if [ -z "${RELEASED:-}" ]; then
  git -C "$ROOT" cat-file -e cf02d8b1 2>/dev/null || leave_out "this checkout lacks the history of release 0.6.0"
  RELEASED=$W/released
  mkdir source
  git -C "$ROOT" archive cf02d8b1 | tar -x -C source
  ROOT=$W/source build "$RELEASED" ./cmd/hospital-node
fi

ROUNDS=100000
HN=$RELEASED federation a b c d
HN=$RELEASED start_all a b c d
expect "four train" yes "$(yes_no within 30 has_sums a 3 "a, b, c, d")"
stop d
expect "three go on" yes "$(yes_no more_sums 30 a 5)"

for name in a b; do
  stop $name
  start $name
  expect "the bare quorum goes on with $name upgraded" yes "$(yes_no more_sums 30 $name 5)"
done

HN=$RELEASED start d
expect "two of each release are in the sums" yes "$(yes_no more_sums 30 a 5 "a, b, c, d")"
for name in c d; do
  stop $name
  start $name
  expect "all are in the sums with $name upgraded" yes "$(yes_no more_sums 30 $name 5 "a, b, c, d")"
done
expect "nobody is accused" 0 "$(find a b c d -path '*/evidence/*' | wc -l)"
