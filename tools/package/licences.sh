#!/usr/bin/env bash
# Prints the licences of Go and of every module in some builds of hospital-node: tools/package/licences.sh PROGRAM...
# Run it in the checkout that they were built from. It fails if a module that `go version -m` lists has no licence.
set -euo pipefail
export LC_ALL=C
[ $# != 0 ] || { echo "name the program, as in tools/package/licences.sh hospital-node" >&2; exit 2; }

# section TITLE FOLDER FILE...: prints these files of a folder.
section() {
  local file
  printf '\n======== %s\n' "$1"
  for file in "${@:3}"; do
    printf '\n-------- %s\n\n' "${file#./}"
    cat "$2/$file"
  done
}

# licence_files FOLDER: lists a module's licences and notices, including those of the code that it has taken from others.
licence_files() {
  (cd "$1" && find . -type f) | grep -iE '/(licen[cs]e|copying|notice|patents)[^/]*$|licen[cs]es/' |
    grep -vE '/(testdata|\.github)/|\.(go|sh)$' | sort || true
}

modules=$(go version -m "$@" | awk '$1 == "dep" { print $2 "@" $3 }' | sort -u)
[ -n "$modules" ] || { echo "go version -m lists no module in $*: name a build of hospital-node" >&2; exit 1; }

cat <<'END'
hospital-node contains Go's standard library and the following modules, unmodified, under their own licences.
`go mod download MODULE@VERSION` fetches the source of each, including those under the Mozilla Public License.
END
section "Go $(go env GOVERSION)" "$(go env GOROOT)" LICENSE PATENTS

# shellcheck disable=SC2046
folders=$(go list -m -f '{{.Path}}@{{.Version}} {{.Dir}}' $(cut -d@ -f1 <<<"$modules"))
for module in $modules; do
  folder=$(awk -v module="$module" '$1 == module { print substr($0, length($1) + 2) }' <<<"$folders")
  files=()
  [ -z "$folder" ] || mapfile -t files < <(licence_files "$folder")
  [ ${#files[@]} != 0 ] || { echo "no licence of $module was found: check that go.mod has this version, and that it has one" >&2; exit 1; }
  section "$module" "$folder" "${files[@]}"
done
