#!/usr/bin/env bash
# Makes the packages of a release: tools/release.sh [FOLDER [TARGET...]]
# A tarball and a .deb for each architecture (default: amd64 and arm64), the packages for Python and R, and SHA256SUMS, in FOLDER
# (default: out). The version is that of node/version.go. Each tarball and .deb has the licences of its Go modules in
# THIRD-PARTY-LICENSES. It needs Go, git, dpkg-deb and python3. The same commit and the same Go give the same bytes on every machine.
# The targets darwin-arm64 and darwin-amd64 give a tarball for macOS.
set -euo pipefail
requested=${*:2}
targets=()
for target in ${requested:-amd64 arm64}; do
  case $target in
  amd64 | arm64) targets+=("linux-$target") ;;
  darwin-amd64 | darwin-arm64) targets+=("$target") ;;
  *) echo "there are packages for amd64, arm64, darwin-amd64 and darwin-arm64, not for $target" >&2 && exit 2 ;;
  esac
done
mkdir -p "${1:-out}"
out=$(realpath "${1:-out}")
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)} # of all files
export LC_ALL=C TZ=UTC CGO_ENABLED=0 GOAMD64=v1 GOARM64=v8.0 GOEXPERIMENT=
export GOFLAGS="-trimpath -gcflags=all=-dwarf=false -buildvcs=false"
version=$(sed -n 's/^const Version = "\(.*\)"$/\1/p' node/version.go)
package=tools/package

# say tells people how far it is. Standard output has the checksums alone.
say() { echo "$*" >&2; }

build() {
  say "$1: building the program; that takes minutes the first time"
  GOOS=${1%-*} GOARCH=${1#*-} go build -ldflags "-s -buildid=" -o "$work/$1" ./cmd/hospital-node
}

# The package's service under both of its names: one for the first home, one for others.
services() {
  install -D -m 644 $package/hospital-node.service "$1/hospital-node.service"
  install -D -m 644 $package/hospital-node.service "$1/hospital-node@.service"
  install -D -m 644 $package/consilium-program* -t "$1"
}

# What is the same on all machines. The program writes its own completions.
common() {
  local host=$(go env GOHOSTOS)-$(go env GOHOSTARCH)
  local program=$work/$host
  [ -e "$program" ] || build "$host"
  mkdir "$work/completions"
  "$program" completion bash >"$work/completions/hospital-node"
  "$program" completion zsh >"$work/completions/_hospital-node"
  "$program" completion fish >"$work/completions/hospital-node.fish"
  awk -v version="$version" -v program="$program" -f $package/manual.awk docs/reference/cli.md >"$work/hospital-node.1"
  manual "$work/manual"
  $package/licences.sh "${targets[@]/#/$work/}" >"$work/manual/THIRD-PARTY-LICENSES"
}

# The manual and the examples, with every file that their pages link to. Symbolic links become copies.
manual() {
  local missing
  mkdir "$1"
  cp -rL README.md LICENSE CHANGELOG.md SECURITY.md docs examples "$1"
  while missing=$(cd "$1" && missing_targets) && [ -n "$missing" ]; do
    cp -rL --parents $missing "$1"
  done
}

# The targets of relative links in the pages below this folder that do not exist.
missing_targets() {
  grep -roE --include='*.md' '\]\([^):# ]+[)#]' . | sed -E 's|[^/]*:\]\((.*).$|\1|' | xargs realpath -ms --relative-to=. | sort -u |
    while read -r target; do [ -e "$target" ] || echo "$target"; done
}

# The same on every machine: what is there, who may read it, and since when.
dated() {
  find "$1" -name __pycache__ -prune -exec rm -r {} +
  chmod -R u=rwX,go=rX "$1"
  find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

tarball() {
  local name=hospital-node-$version-$1
  local to=$work/tar/$name
  mkdir -p "$to"
  cp "$work/$1" "$to/hospital-node"
  [[ $1 != linux-* ]] || services "$to"
  cp -r "$work/hospital-node.1" "$work/completions" "$work"/manual/* "$to"
  dated "$to"
  tar -C "$work/tar" --sort=name --owner=0 --group=0 --numeric-owner -c "$name" | gzip -n >"$out/$name.tar.gz"
}

deb() {
  local to=$work/deb-$1
  local share=$to/usr/share
  install -D "$work/linux-$1" "$to/usr/bin/hospital-node"
  services "$to/usr/lib/systemd/system"
  install -D -m 644 "$work/completions/hospital-node" -t "$share/bash-completion/completions"
  install -D -m 644 "$work/completions/_hospital-node" -t "$share/zsh/vendor-completions"
  install -D -m 644 "$work/completions/hospital-node.fish" -t "$share/fish/vendor_completions.d"
  install -D -m 644 "$work/hospital-node.1" -t "$share/man/man1"
  gzip -n "$share/man/man1/hospital-node.1"
  install -D -m 644 LICENSE "$share/doc/hospital-node/copyright"
  cp -r "$work"/manual/* "$share/doc/hospital-node"
  install -D $package/postinst $package/prerm $package/postrm -t "$to/DEBIAN"
  dated "$to" # first, so that the size leaves out what Python has cached
  cat >"$to/DEBIAN/control" <<END
Package: hospital-node
Version: $version
Architecture: $1
Maintainer: The maintainers of consilium
Depends: passwd
Recommends: bash-completion
Section: science
Priority: optional
Installed-Size: $(du -sk --apparent-size "$to/usr" | cut -f1)
Description: hospitals answer statistical questions together, without a server
 Each hospital runs a node and keeps its patients' rows. Only totals over
 several hospitals can be read.
END
  dated "$to"
  dpkg-deb --root-owner-group -Zgzip --build "$to" "$out/hospital-node_${version}_$1.deb" >/dev/null
}

# The R package is a tar of its folder: that needs no R.
r_package() {
  local package_version
  package_version=$(sed -n 's/^Version: //p' clients/r/DESCRIPTION)
  mkdir -p "$work/r"
  cp -r clients/r "$work/r/consilium"
  echo "Packaged: $(date -u -d "@$SOURCE_DATE_EPOCH" '+%Y-%m-%d %H:%M:%S') UTC; consilium" >>"$work/r/consilium/DESCRIPTION"
  dated "$work/r"
  tar -C "$work/r" --sort=name --owner=0 --group=0 --numeric-owner -c consilium | gzip -n >"$out/consilium_$package_version.tar.gz"
}

rm -f "$out"/hospital-node[-_]* "$out"/consilium-*.whl "$out"/consilium_*.tar.gz "$out/SHA256SUMS"
for target in "${targets[@]}"; do build "$target"; done
common
for target in "${targets[@]}"; do
  say "$target: packing"
  tarball "$target"
  [[ $target != linux-* ]] || deb "${target#*-}"
done
python3 clients/python/wheel_of_consilium.py "$out" >/dev/null
r_package
say "$out has version $version:"
(cd "$out" && sha256sum hospital-node* consilium-*.whl consilium_*.tar.gz | tee SHA256SUMS)
