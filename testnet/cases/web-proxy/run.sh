#!/usr/bin/env bash
# c and d reach nothing but a web proxy, c by its setting and d by HTTPS_PROXY, and know no name server. They join, reach each other
# through the relays a and b, and train while the proxy is restarted.
. "$(dirname "$0")/../lib.sh"
isolate
command -v python3 >/dev/null || leave_out "it needs python3"
[ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
unset HTTPS_PROXY https_proxy NO_PROXY no_proxy
network a b c d
ip addr add 10.9.0.254/24 dev switch
for n in c d; do rule $n 'ip saddr 10.9.0.1-10.9.0.4 drop'; done

PROXY=http://node:hunter2@10.9.0.254:3128
proxy() {
  python3 "$(dirname "$SCRIPT")/proxy.py" >proxy.log 2>&1 &
  PID[proxy]=$!
  within 20 says proxy listening || exit 1
}
inside() { # NAME COMMAND...: replaces the shell, so that a node in the background has its process id
  [ "$1" != d ] || export HTTPS_PROXY=$PROXY
  local names=/dev/null
  [ "$1" != b ] || names=hosts # only b can resolve a's name
  exec ip netns exec "$1" sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' $names "$HN" "${@:2}" --home "$1"
}
node() { inside "$1" run >>"$1.log" 2>&1 & PID[$1]=$!; }
invitation() { grep -A1 "^$1:" invitations | grep -o 'hn1-.*'; }
shows() { "$HN" status --home "$1" 2>/dev/null | grep -q "$2"; }
confirms() { "$HN" confirm "$code" --home "$1" <<<y >/dev/null 2>&1; }
round() { "$HN" status --home "$1" --json | grep -o '"round":[0-9]*' | cut -d: -f2; }
reached() { [ "$(round "$1")" -ge "$2" ]; }

proxy
(inside a found heart --address a.example:443 --invite b,c,d) >invitations || exit 1
echo "10.9.0.1 a.example" >hosts
node a
within 30 says a 'to join' || exit 1
(inside b join "$(invitation b)" --address 10.9.0.2:443) >/dev/null
expect "a wrong password is named as the reason" "*proxy 10.9.0.254:3128*407*" \
  "$( (inside c join "$(invitation c)" --proxy "${PROXY/hunter2/hunter3}") 2>&1)"
expect "c joins through the proxy" "*c has joined*" "$( (inside c join "$(invitation c)" --proxy "$PROXY") 2>&1)"
expect "d joins through the proxy" "*d has joined*" "$( (inside d join "$(invitation d)") 2>&1)"
for n in b c d; do node $n; done

code=$("$HN" code --home a | grep -oE '([a-z0-9]{4}-){3}[a-z0-9]{4}')
for n in a b c d; do within 60 shows $n 'proposes\|read them the code' && confirms $n || exit 1; done
expect "c is connected to all" yes "$(yes_no within 90 shows c 'connected to a, b, d')"
expect "status shows the routes" "*a  *through the proxy*d  *relayed by *" "$("$HN" status --home c)"

study one 60 a b c d
within 60 reached c 3 || exit 1
stop proxy
within 60 shows c 'a: the proxy .* cannot be reached' # a dial that was under way fails otherwise
(inside c doctor) >doctor.out 2>&1
expect "doctor names the proxy" "*a cannot be reached: the proxy 10.9.0.254:3128 (config.toml) cannot be reached*" "$(cat doctor.out)"
proxy
results one a b c d
expect "no message has the password" 0 "$(cat ./*.log doctor.out ?/status.json | grep -c hunter)"
