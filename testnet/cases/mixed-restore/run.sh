#!/usr/bin/env bash
# Four hospitals begin a training by hand with the last release, and upgrade. One is then restored from a backup of that release.
. "$(dirname "$0")/../lib.sh"
last_release

backup() { "$RELEASED" backup "$1.age" --home "$1" --passphrase-file phrase >/dev/null || exit 1; }

# replace NAME: its disk is lost, and its home comes back from the backup.
replace() {
  stop "$1"
  rm -r "$1"
  "$HN" restore "$1.age" --home "$1" --passphrase-file phrase >/dev/null || exit 1
  start "$1"
}

ROUNDS=100000
HN=$RELEASED federation a b c d
echo "correct horse battery staple" >phrase
EXACT= HN=$RELEASED start_all a b c d
expect "four train" yes "$(yes_no within 30 has_sums a 3 "a, b, c, d")"
stop a b c d
backup b

start_all a b c d
expect "they go on after the upgrade" yes "$(yes_no more_sums 30 a 5 "a, b, c, d")"
replace b
expect "a home that has run the file rejoins" yes "$(yes_no more_sums 30 b 5 "a, b, c, d")"
expect "nobody is accused" 0 "$(find a b c d -path '*/evidence/*' | wc -l)"
