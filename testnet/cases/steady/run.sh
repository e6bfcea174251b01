#!/usr/bin/env bash
# What reads a node's log stops reading, logrotate sends SIGHUP, and another program has the port for metrics. The study goes on.
. "$(dirname "$0")/../lib.sh"
ROUNDS=100000
federation a b c d
taken=$((RANDOM % 20000 + 30000))
python3 -m http.server "$taken" --bind 127.0.0.1 >/dev/null 2>&1 &
HELPERS+=($!)
sed -i "1i metrics = \"127.0.0.1:$taken\"" d/config.toml
within 20 bash -c "</dev/tcp/127.0.0.1/$taken" 2>/dev/null
start_all a b c
mkfifo log
sleep 600 <>log & # it opens the log and reads nothing
HELPERS+=($!)
head -c 65536 /dev/zero >log # all that a pipe takes
"$HN" run --home d --study d/study.toml --exact >log 2>&1 &
PID[d]=$!
expect "d is in the sums" yes "$(yes_no within 30 has_sums a 5 "a, b, c, d")"
kill -HUP "${PID[d]}"
expect "after a SIGHUP, too" yes "$(yes_no more_sums 60 a 5 "a, b, c, d")"
for command in status doctor; do
  expect "$command names the port" "*metrics*$taken*in use*" "$("$HN" $command --home d 2>/dev/null)"
done
