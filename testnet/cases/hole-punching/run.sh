#!/usr/bin/env bash
# Only hub has an address. a, b and c stand behind routers of their own that masquerade: they connect directly, go on training
# when hub is killed, and finish another training without it. Then c's router picks a random port for each destination, which cannot be
# punched: c trains through hub.
. "$(dirname "$0")/../lib.sh"
isolate
unset HTTPS_PROXY https_proxy

# Nodes punch holes only to public addresses, so this build takes the private range between the routers for the internet.
relink punching consilium/node.testInternet=10.9.0.0/24
HN=$W/punching
network hub router-a router-b router-c

masquerade() { # NAME [FLAG]: like most routers, it drops what nobody has asked for
  ip netns exec "router-$1" nft "flush ruleset; add table ip t
    add chain ip t out { type nat hook postrouting priority 100; }; add rule ip t out oifname eth0 masquerade ${2:-}
    add chain ip t in { type filter hook input priority 0; }; add rule ip t in iifname eth0 drop" || leave_out "it needs NAT in nft"
}
for n in a b c; do
  ip netns add $n && ip -n router-$n link add lan type veth peer name eth0 netns $n &&
    ip -n router-$n addr add 192.168.0.1/24 dev lan && ip -n router-$n link set lan up &&
    ip -n $n addr add 192.168.0.2/24 dev eth0 && ip -n $n link set eth0 up && ip -n $n link set lo up &&
    ip -n $n route add default via 192.168.0.1 && ip netns exec router-$n sysctl -qw net.ipv4.ip_forward=1 || exit 1
  masquerade $n
done

hospitals() {
  rm -rf hub a b c ./*.log
  : >study.toml # roster copies it
  "$HN" init --home hub --relay --listen "${ADDRESS[hub]}" --quiet >/dev/null 2>&1 || exit 1
  for n in a b c; do "$HN" init --home $n --outbound --quiet >/dev/null 2>&1 || exit 1; done
  roster hub a b c && rm ./*/study.toml
  for n in hub a b c; do ip netns exec $n "$HN" run --home $n >>$n.log 2>&1 & PID[$n]=$!; done
}
route() { "$HN" status --home "$1" 2>/dev/null | grep -q "^  $2  *$3"; } # FROM TO CONNECTION
all_direct() { route a b direct && route a c direct && route b a direct && route b c direct && route c a direct && route c b direct; }
round() { "$HN" status --home a --json | grep -o '"round":[0-9]*' | cut -d: -f2; }
past() { [ "$(round)" -ge "$1" ] 2>/dev/null; }
losses() { cat a.log b.log c.log | grep -c '"[abc] is not connected'; }

short_study() { # NAME LINE HOSPITAL...: a proposes it, and these approve it
  printf 'name = "%s"\ntask = "synthetic"\nrounds = 20\ntick = "50ms"\n%s\n' "$1" "$2" >"$1.toml"
  "$HN" study propose "$1.toml" --exact --home a >/dev/null 2>&1 || exit 1
  for n in "${@:3}"; do within 30 approves $n "$1" || exit 1; done
}

hospitals
expect "a, b and c connect directly" yes "$(yes_no within 30 all_direct)"
[ -z "$FAILED" ] || exit 1
study endless 100000 a b c hub 2>/dev/null
within 30 past 3 || exit 1
before=$(losses) # a slow start is logged in the same words
stop hub
expect "the training goes on" yes "$(yes_no within 30 past $(($(round) + 20)))"
"$HN" study stop endless --home a >/dev/null 2>&1 || exit 1
short_study one 'needs = 3' b c
results one a b c
expect "they are still connected directly" yes "$(yes_no all_direct)"
expect "only hub is reported lost" "$before" "$(losses)"
stop a b c

masquerade c fully-random
hospitals
expect "a and b connect directly" yes "$(yes_no within 30 route a b direct)"
expect "c is relayed" yes "$(yes_no within 30 route c a 'relayed by hub')"
short_study two 'smallest_set = 4' b c hub # no sum without c
results two a b c hub
expect "c is still relayed" yes "$(yes_no route c b 'relayed by hub')"
