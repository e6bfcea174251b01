#!/usr/bin/env bash
# Four hospitals train by hand with the last release. They are killed and upgraded one by one, in the middle of their rounds. The training
# goes on among the three older ones, and among all once the last has upgraded.
. "$(dirname "$0")/../lib.sh"
last_release

ROUNDS=100000
EXACT= # the last release lacks that flag, and a begun study needs no new consent
HN=$RELEASED federation a b c d
HN=$RELEASED start_all a b c d
expect "four train" yes "$(yes_no within 30 has_sums a 3 "a, b, c, d")"

stop a
start a
expect "the three older ones go on" yes "$(yes_no more_sums 30 b 5 "b, c, d")"
for name in b c; do
  stop $name
  start $name
done
# These three go on, unless the open round needs the shares of the fourth.
expect "they name the last older one" yes "$(yes_no within 30 says c "d runs version 0.17.0")"

stop d
start d
expect "all are in the sums again" yes "$(yes_no more_sums 30 d 5 "a, b, c, d")"
expect "each has one study" 4 "$(ls -d {a,b,c,d}/studies/* | wc -l)"
expect "nobody is accused" 0 "$(find a b c d -path '*/evidence/*' | wc -l)"
