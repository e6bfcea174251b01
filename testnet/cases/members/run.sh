#!/usr/bin/env bash
# A hospital comes and another one goes. Earlier studies stay in the list, with their results; the one that goes stops with a
# reason, for good; and a home that was backed up before all that follows by itself.
. "$(dirname "$0")/../lib.sh"
at=/ip4/127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1)).1/tcp/$((RANDOM % 20000 + 10000))
[ -n "${HN:-}" ] || { HN=$W/hospital-node && build "$HN" ./cmd/hospital-node; } || exit 1
echo "correct horse battery staple" >phrase
"$HN" found heart --home a --address "$at" --listen "$at" --invite b,c,d >invitations || exit 1
service a
for n in b c d; do
  "$HN" join "$(grep -A1 "^$n:" invitations | grep -o 'hn1-.*')" --home "$n" >/dev/null 2>&1
  service "$n"
done
shown() { "$HN" code --home a >code 2>/dev/null; }
proposed() { "$HN" status --home "$1" | grep -q 'a proposes'; }
# agree NAME...: these confirm the members that a proposes, and a does.
agree() {
  within 30 shown || { echo "FAIL there is no code" && exit 1; }
  local code n
  code=$(grep -oE '([a-z0-9]{4}-){3}[a-z0-9]{4}' code)
  for n in "$@" a; do
    [ "$n" = a ] || within 30 proposed "$n"
    "$HN" confirm "$code" --home "$n" <<<y >/dev/null 2>&1 || { echo "FAIL $n does not confirm" && exit 1; }
  done
}
all_answer() { for n; do answers "$n" || return 1; done; }
listed() { "$HN" study list --home "$1" | grep -c "^$2 .*finished"; }
agree b c d
within 30 all_answer a b c d
study one 3 a b c d
results one a b c d
"$HN" backup d.age --home d --passphrase-file phrase >/dev/null
study two 3 a b c d
results two a b c d

"$HN" invite e --home a >invitation
"$HN" join "$(grep -o 'hn1-.*' invitation)" --home e >/dev/null 2>&1
service e
agree b c d e
full() { "$HN" status --home e | grep -q 'connected to a, b, c, d'; }
within 60 full
expect "a study of the earlier members is listed" 1 "$(listed b one)"
expect "and can be read" "*Members*a, b, c, d*" "$("$HN" study show one --home b)"
study three 3 a b c d e
results three a b c d e

"$HN" remove c --home a >/dev/null
agree b d e
for time in "c stops" "and does not start again"; do
  within 30 ended c
  wait "${PID[c]}"
  expect "$time" 4 $? # the service starts again after any other code
  expect "it says why" "*goes on without this hospital*" "$(tail -n 1 c.log)"
  service c
done
within 30 ended c
for command in "study list" status doctor; do
  said=$("$HN" $command --home c 2>&1)
  expect "$command tells c what has happened" "*was removed*c/results*data remove --all*" "$said"
  expect "and gives no false advice" 0 "$(grep -cE 'hospital-node (run|confirm)|cannot be reached|firewall' <<<"$said")"
done

stop d
rm -r d
"$HN" restore d.age --home d --passphrase-file phrase >/dev/null
services d
results two a d
results three a d
