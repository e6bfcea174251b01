#!/usr/bin/env bash
# A machine with nothing but the tarball: tools/package/bare.sh FILE.tar.gz
# The demo, and four hospitals that found a federation and answer a study, in a root that has the unpacked tarball and
# an empty /tmp: no shell, no libraries, no /proc, no variables.
set -euo pipefail
root=$(mktemp -d)
exec 3>&1
finish() {
  local status=$?
  kill $(jobs -p) 2>/dev/null || :
  wait
  [ "$status" = 0 ] || [ "$status" = 77 ] || tail -n 40 "$root/said" >&3
  rm -rf "$root"
}
trap finish EXIT
tar -xzf "$1" -C "$root" --strip-components=1
for module in Go $(go version -m "$root/hospital-node" | awk '$1 == "dep" { print $2 "@" $3 }'); do
  grep -qF "======== $module" "$root/THIRD-PARTY-LICENSES" || { echo "the tarball lacks the licence of $module" >"$root/said"; exit 1; }
done
[ -z "$(find "$root" -xtype l)" ] || { echo "the tarball has dangling links" >"$root/said"; exit 1; }
mkdir "$root/tmp"
hn=("$(command -v env)" -i "$(command -v chroot)" "$root" /hospital-node)
if [ "$(id -u)" != 0 ]; then
  hn=("$(command -v env)" -i "$(command -v unshare)" --map-root-user "--root=$root" /hospital-node)
  "${hn[@]}" version >/dev/null 2>&1 || { echo "left out: this machine lets only root change the root"; exit 77; }
fi
exec >"$root/said" 2>&1

# until_says PATTERN ARGUMENT...: what a command says when it says that, within a minute.
until_says() {
  local pattern=$1 end=$((SECONDS + 60)) said
  shift
  until said=$("${hn[@]}" "$@" 2>&1) && grep -E "$pattern" <<<"$said"; do
    [ "$SECONDS" -lt "$end" ] || { echo "hospital-node $* does not say $pattern, but: $said" >&2; exit 1; }
    sleep 0.1
  done
}

"${hn[@]}" demo --quiet

# Invented patients, as examples/studies/dictionary.toml describes them.
others="aachen chur dresden"
for n in bern $others; do
  awk -v seed="${#n}$(printf %d "'$n")" 'BEGIN {
    srand(seed); print "age,sex,cp,chol,disease"
    for (i = 0; i < 200; i++) { age = 30 + int(50 * rand()); print age "," (rand() < 0.6) "," 1 + int(4 * rand()) "," 150 + int(200 * rand()) "," (rand() < age / 110) }
  }' >"$root/$n.csv"
done
address=/ip4/127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1)).1/tcp/4001
"${hn[@]}" found herz-ost --home bern --data bern.csv --listen "$address" --address "$address" --invite "${others// /,}" >"$root/invitations"
"${hn[@]}" run --home bern --quiet &
for n in $others; do
  "${hn[@]}" join "$(grep -A1 "^$n:" "$root/invitations" | grep -o 'hn1-.*')" --home "$n" --data "$n.csv"
  "${hn[@]}" run --home "$n" --quiet &
done
code=$(until_says 'confirm [a-z0-9]{4}-' code --home bern | grep -oE '([a-z0-9]{4}-){3}[a-z0-9]{4}')
for n in bern $others; do
  until_says 'proposes|read them the code' status --home "$n" >/dev/null
  "${hn[@]}" confirm "$code" --home "$n" <<<y
done
until_says 'No studies' study list --home bern
"${hn[@]}" study propose examples/studies/pilot.toml --home bern --as "Research Office"
for n in $others; do
  until_says pilot study list --home "$n"
  "${hn[@]}" study approve pilot --home "$n" --as "Ethics Office"
done
for n in bern $others; do
  "${hn[@]}" study watch pilot --home "$n" --quiet
  cmp "$root/bern/results/pilot/results.json" "$root/$n/results/pilot/results.json"
done
"${hn[@]}" record verify --home dresden
echo "with nothing but the tarball: the demo, and a study of four hospitals" >&3
