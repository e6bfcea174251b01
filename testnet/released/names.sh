#!/usr/bin/env bash
# Compiles programs that use every exported Go name of a release against the project in the current folder.
# Prints each name that no longer compiles, and last their number. Exit code 1 if there are any, 2 if nobody can tell.
#
#   testnet/released/names.sh [RELEASE...]     without any: the one that has a names.tar.gz
#   testnet/released/names.sh --make RELEASE   in a checkout of that release: writes RELEASE/names.tar.gz
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) project=$PWD
work=$(mktemp -d) && trap 'rm -rf "$work"' EXIT
export GOWORK=off GOFLAGS="${GOFLAGS:-} -buildvcs=false" CGO_ENABLED=0 LC_ALL=C
cannot() { echo "names.sh: $*" >&2; exit 2; }
[ "$(sed -n 's/^module //p' go.mod 2>/dev/null)" = consilium ] || cannot "run this in the project's root"

if [ "${1:-}" = --make ]; then
  go run "$here/names/main.go" "$work/uses" &&
    tar -C "$work/uses" --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -c . | gzip -9n >"$here/${2:?which release?}/names.tar.gz"
  exit
fi

version=$(grep '^go ' go.mod)
go list ./... >"$work/packages" || cannot "the project's packages cannot be listed"
[ $# != 0 ] || for packed in "$here"/*/names.tar.gz; do set -- "$@" "$(basename "$(dirname "$packed")")"; done
for release; do
  # Another module, in a workspace with the project. An empty package stands in for each that is gone.
  module=$work/$release
  mkdir -p "$module/gone" && cd "$module" || exit 2
  tar -xzf "$here/$release/names.tar.gz" --no-same-owner || cannot "there is no release $release"
  echo "package gone" >gone/gone.go
  printf 'module example.org/user\n%s\n' "$version" >go.mod
  printf '%s\nuse .\nuse "%s"\n' "$version" "$project" >go.work
  sed -n 's|^import [^ ]* "\(consilium/[^"]*\)".*|\1|p' ./*/uses.go | sort -u | grep -vxFf "$work/packages" | while read -r gone; do
    sed -i.old "s|\"$gone\"|\"example.org/user/gone\"|" ./*/uses.go
  done

  GOWORK=$module/go.work go build -gcflags=-e ./... >errors 2>&1
  # Each line of uses.go ends with its name. Any other error means that names were not looked at.
  awk -v release="$release" -v code=$? '
    FILENAME ~ /uses.go$/ { if (/ \/\/ [^ ]+$/) at[substr(FILENAME, 3) ":" FNR] = $NF; next }
    /^#|^\t|^go: downloading/ { next }
    {
      split($0, place, ":"); name = at[place[1] ":" place[2]]
      if (name == "") { print > "/dev/stderr"; unknown = 1; next }
      if (!(name in why)) { order[++n] = name; why[name] = $0; sub(/^[^ ]* /, "", why[name]); gsub(/_+\./, ".", why[name]) }
    }
    END {
      if (unknown || code && !n) exit 2
      for (i = 1; i <= n; i++) {
        name = type = order[i]
        if (!sub(/\(.*/, "", type)) sub(/\.[^.]*$/, "", type)
        if (type != name && type in why) continue # a type that is gone stands for its fields and methods
        print release, name ": " substr(why[name], 1, 220)
      }
    }' ./*/uses.go errors >broken || cannot "the project does not compile, or lacks a module that $release had in its names"
  sort broken | tee -a "$work/all"
done
count=$(grep -c . "$work/all")
echo "$count"
[ "$count" = 0 ]
