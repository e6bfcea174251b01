#!/usr/bin/env bash
# Two hospitals with release 0.7.0 and two with this one train through a dropout, and through the restore of one of each release.
# RELEASED=FILE names that binary; otherwise it is built.
. "$(dirname "$0")/../lib.sh"
if [ -z "${RELEASED:-}" ]; then
  git -C "$ROOT" cat-file -e 409c59f6 2>/dev/null || leave_out "this checkout lacks the history of release 0.7.0"
  RELEASED=$W/released
  mkdir source
  git -C "$ROOT" archive 409c59f6 | tar -x -C source
  ROOT=$W/source build "$RELEASED" ./cmd/hospital-node
fi

# replace NAME: its disk is lost, and its home comes back from the backup.
replace() {
  stop "$1"
  rm -r "$1"
  "$HN" restore "$1.age" --home "$1" --passphrase-file phrase >/dev/null || exit 1
  start "$1"
}

ROUNDS=100000
HN=$RELEASED federation a b c d
[ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
echo "correct horse battery staple" >phrase
for name in b c; do "$RELEASED" backup $name.age --home $name --passphrase-file phrase >/dev/null || exit 1; done

HN=$RELEASED start_all a b
start_all c d
expect "four train" yes "$(yes_no within 30 has_sums a 3 "a, b, c, d")"
stop d
expect "three go on" yes "$(yes_no more_sums 30 a 5)"
start d
expect "the fourth is back in the sums" yes "$(yes_no more_sums 30 a 5 "a, b, c, d")"

replace c
expect "a restored home of this release rejoins" yes "$(yes_no more_sums 30 c 5 "a, b, c, d")"
HN=$RELEASED replace b
expect "a restored home of 0.7.0 rejoins" yes "$(yes_no more_sums 30 b 5 "a, b, c, d")"
expect "nobody is accused" 0 "$(find a b c d -path '*/evidence/*' | wc -l)"
