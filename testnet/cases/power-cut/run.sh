#!/usr/bin/env bash
# a speaks only TCP, and the others QUIC. d's machine vanishes without closing anything: all others name it, and nobody else, before
# their transports give up. How soon is tested in virtual time.
#
# With FULL_LINE=1, c trains behind a full line with a deep queue instead, and must not be taken for dead. How a kernel shares such a
# line differs from run to run, so the gate leaves that to the tests in virtual time.
. "$(dirname "$0")/../lib.sh"
isolate
network a b c d
ROUNDS=100000 federation a b c d
rule a 'meta l4proto udp drop'
if [ -n "${FULL_LINE:-}" ]; then # a model that fills the line
  sed '/^\[model\]/,/^$/c [model]\nkind = "mlp"\nhidden = [200, 20]\nactivation = "polynomial"\nseed = 3\n' "$ROOT/model/tasks/synthetic.toml" >large.toml
  for n in a b c d; do
    cp large.toml $n/ && printf 'task = "large.toml"\nrate = 0.001\nrounds = 100000\n' >$n/study.toml
  done
fi
for n in a b c d; do start $n --verbose; done
within 30 has_sums a 1 "a, b, c, d" || exit 1

connected() { "$HN" status --home "$1" | grep -q "^connected to $2$"; }
since() { for n in a b c d; do "$HN" status --home $n --json | grep -o '"since":"[^"]*"'; done; }
twelve_links() { [ "$(since | wc -l)" = 12 ]; }
within 10 twelve_links || exit 1

if [ -n "${FULL_LINE:-}" ]; then
  # Two seconds of queue in each direction. A line that delivers nothing for seven cannot be told from a dead one.
  tc qdisc add dev to-c root tbf rate 100kbit burst 4kb latency 2s && tc -n c qdisc add dev eth0 root tbf rate 100kbit burst 4kb latency 2s ||
    leave_out "it needs tc with tbf"
  sleep 25 # three times the silence that closes a connection
  expect "c's line was full" "*backlog [1-9]*" "$(tc -s qdisc show dev to-c; tc -n c -s qdisc show dev eth0)"
  expect "nobody was taken for dead" "" "$(grep 'close a silent connection' ./?.log)"
  exit
fi

losses() { cat a.log b.log c.log | grep -c '\b[abc] is not connected'; }
before=$(losses) # a slow start is logged in the same words
ip -n d link set eth0 down
noticed() { connected a "b, c" && connected b "a, c" && connected c "a, b"; }
expect "d is no longer connected" yes "$(yes_no within 10 noticed)"
for n in a b c; do expect "the log of $n names d" yes "$(yes_no within 2 says $n 'd is not connected: it has stopped answering')"; done
expect "they have not waited for a transport" yes "$(yes_no grep -q 'close a silent connection.*hospital=d' a.log b.log c.log)"
expect "no log names another" "$before" "$(losses)"
