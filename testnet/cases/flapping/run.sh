#!/usr/bin/env bash
# A hospital greets the others in each round, and its training hangs. They wait for it twice,
# and then ever more rarely, until it has an update.
. "$(dirname "$0")/../lib.sh"
ROUNDS=100000 STUDY=$'[deadlines]\ncommit = 40\ntraining = 40' # ticks: 2 s
federation a b c d
relink silent consilium/node/rounds.testHang=yes
HN=$W/silent start d
start_all a b c
within 20 has_sums a 1
expect "20 rounds take less than 20 s" yes "$(yes_no more_sums 20 a 20)"
expect "it is in none of their sums" no "$(yes_no has_sums a 1 "a, b, c, d")"
stop d
start d
expect "once it has an update it is in the sums" yes "$(yes_no more_sums 20 a 3 "a, b, c, d")"
