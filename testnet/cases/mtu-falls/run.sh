#!/usr/bin/env bash
# In the middle of a study, long UDP packets stop reaching a hospital, as at a failover to a VPN. Its QUIC connections still answer
# pings. Both ends move to TCP, and it is in the sums again.
. "$(dirname "$0")/../lib.sh"
isolate
ROUNDS=100000
network a b d
LISTEN="--listen /ip4/0.0.0.0/tcp/4001 --listen /ip4/0.0.0.0/udp/4001/quic-v1"
federation a b d

rule d 'meta l4proto tcp reject with tcp reset' # so that they meet over QUIC
start_all a b d
within 30 has_sums a 3 "a, b, d" || exit 1
no_rule d
rule d 'udp length gt 1000 drop'

over_tcp() { [ "$("$HN" status --home d --json | grep -o '"transport":"tcp"' | wc -l)" = 2 ]; }
expect "d moves to TCP" yes "$(yes_no within 45 over_tcp)"
expect "it is in the sums again" yes "$(yes_no more_sums 30 a 3 "a, b, d")"
