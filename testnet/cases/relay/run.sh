#!/usr/bin/env bash
# Firewalls let nobody in. Three hospitals behind such ones train a network, whose updates do
# not travel by gossip, through the fourth, which relays. Where two relay, one of them may
# cut a hospital off: it stays in every sum.
. "$(dirname "$0")/../lib.sh"
isolate
network a b c d e f g h
[ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
cd "$W" || exit 1
sed '/^\[model\]/,/^$/c [model]\nkind = "mlp"\nhidden = [200, 20]\nactivation = "polynomial"\nseed = 3\n' "$ROOT/model/tasks/synthetic.toml" >large.toml

FIREWALL="iif eth0 ct state new drop"

# hospitals ROUNDS RELAY... -- NAME...: the first ones relay, the others let nobody in.
hospitals() {
  local n all=() own=(--relay)
  printf 'task = "large.toml"\nrate = 0.001\nrounds = %s\n' "$1" >study.toml
  shift
  for n; do
    if [ "$n" = -- ]; then own=(--outbound) && continue; fi
    [ "${own[0]}" = --outbound ] || own=(--relay --listen "${ADDRESS[$n]}")
    "$HN" init --home "$n" "${own[@]}" --quiet >/dev/null 2>&1 || exit 1
    [ "${own[0]}" = --relay ] || rule "$n" "$FIREWALL"
    cp large.toml "$n/"
    all+=("$n")
  done
  roster "${all[@]}"
  start_all "${all[@]}"
}

hospitals 10 a -- b c d
finish 90 a b c d
expect "sums with all of a, b, c, d" ">= 10" "$(sums a "a, b, c, d")"
expect "b says that it depends on a" yes "$(yes_no says b 'only a relays')"

hospitals 60 e f -- g h
within 30 has_sums g 5
for pair in "e 10.9.0.8" "h 10.9.0.5"; do
  read -r n other <<<"$pair"
  rule "$n" "ip saddr $other tcp flags & rst == 0 reject with tcp reset"
done
expect "rounds while e cuts h off" yes "$(yes_no more_sums 60 g 20)"
no_rule e
no_rule h
rule h "$FIREWALL"
finish 120 e f g h
expect "sums without h" 0 "$(($(sums g) - $(sums g "[efg, ]*h")))"
