#!/usr/bin/env bash
# A statistician asks the packaged node a question through a real sshd, from Python, and reads the result.
# installed.sh runs this where the package is installed, in namespaces of its own: over-ssh.sh CHECKOUT
set -euo pipefail
{ [ -x /usr/sbin/sshd ] && command -v ssh && command -v python3; } >/dev/null ||
  { echo "left out: asking over ssh needs sshd, ssh and python3"; exit 0; }
fail() { echo "$*" >&2; tail -n 5 ./*.log >&2; exit 1; }
eventually() {
  local end=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do [ "$SECONDS" -lt "$end" ] || fail "never succeeds: $*"; sleep 0.2; done
}

cd "$(mktemp -d)"
chmod 755 .
cp "$1"/examples/ward/* .
export PYTHONPATH=$1/clients/python PYTHONDONTWRITEBYTECODE=1
trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT

# Bern is the package's hospital. Commands that root types there run as the package's account.
declare -A home=([bern]=/var/lib/hospital-node [aachen]=$PWD/aachen [chur]=$PWD/chur)
port=4001
for n in bern aachen chur; do
  hospital-node init --home "${home[$n]}" --name $n --address 127.0.0.1:$port --listen 127.0.0.1:$port --quiet >/dev/null
  hospital-node data add $n.csv --home "${home[$n]}" --quiet >/dev/null
  hospital-node id --home "${home[$n]}" >$n.card
  port=$((port + 1))
done
hospital-node cluster new ./*.card --out shared.toml >/dev/null
for n in aachen chur; do hospital-node cluster sign --home "${home[$n]}" shared.toml >/dev/null; done
install -o hospital-node -g hospital-node -m 600 shared.toml "${home[bern]}/roster.toml"
install -o hospital-node -g hospital-node -m 600 dictionary.toml "${home[bern]}/"
hospital-node cluster sign --home "${home[bern]}" "${home[bern]}/roster.toml" >/dev/null
for n in aachen chur; do cp "${home[bern]}/roster.toml" "${home[$n]}/"; done
for n in bern aachen chur; do hospital-node run --home "${home[$n]}" 2>$n.log & done

# The line of docs/reference/clients.md, and Debian's own settings for sshd.
ssh-keygen -q -t ed25519 -N '' -f statistics
ssh-keygen -q -t ed25519 -N '' -f host
install -d -o hospital-node -g hospital-node -m 700 "${home[bern]}/.ssh"
echo "restrict,command=\"hospital-node client --home ${home[bern]} --as 'Statistics Unit'\" $(cat statistics.pub)" >"${home[bern]}/.ssh/authorized_keys"
echo "127.0.0.1 $(cat host.pub)" >known_hosts
mkdir -p /run/sshd
/usr/sbin/sshd -D -e -h "$PWD/host" -o ListenAddress=127.0.0.1 2>sshd.log &
ssh=(ssh -F none -i statistics -o UserKnownHostsFile=known_hosts -o BatchMode=yes hospital-node@127.0.0.1)
eventually "${ssh[@]}" study list
! "${ssh[@]}" status >/dev/null 2>&1 || fail "the key may do more than ask"

python3 - "${ssh[@]}" >answer.log 2>&1 <<'END' &
import sys, consilium
federation = consilium.Federation(program=sys.argv[1:])
study = federation.ask({"Back": "glm(readmitted ~ age + sex, binomial)"}, name="back", purpose="Who comes back?")
print(study.wait(timeout=600)["Back"])
END
asking=$!
for n in bern aachen chur; do eventually hospital-node study approve back --home "${home[$n]}"; done
wait $asking && grep -q sexmale answer.log || fail "the question has no answer"
echo "the .deb: a question from Python through sshd, and its answer"
