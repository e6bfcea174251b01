#!/usr/bin/env bash
# Builds the image with buildah, and runs the program in it as the image's user: tools/container/check.sh PROGRAM
# It runs in the checkout. It needs root, and neither a daemon nor a registry. All that it stores is gone afterwards.
set -euo pipefail
{ command -v buildah && [ "$(id -u)" = 0 ]; } >/dev/null || { echo "left out: the image is built by root, with buildah"; exit 77; }
fail() { echo "$*" >&2; exit 1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/context"
install -m 750 "$1" "$work/context/hospital-node" # as a build under umask 027 leaves it
cp LICENSE "$work/context"
tools/package/licences.sh "$1" >"$work/context/THIRD-PARTY-LICENSES"
export BUILDAH_ISOLATION=chroot
buildah=(buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs)

"${buildah[@]}" build --quiet -f "$(dirname "$0")/Dockerfile" -t hospital-node "$work/context" >/dev/null
container=$("${buildah[@]}" from --pull-never hospital-node)
home=$("${buildah[@]}" mount "$container")/var/lib/hospital-node
[ "$(stat -c '%u %a' "$home")" = "65532 700" ] || fail "owner and mode of the home: $(stat -c '%u %a' "$home")"
cmp "$work/context/THIRD-PARTY-LICENSES" "${home%/var/*}/usr/share/doc/hospital-node/THIRD-PARTY-LICENSES"

# An engine gives a new volume the owner and mode of the image's folder.
cp -a "$home" "$work/volume"
inside() { "${buildah[@]}" run --volume "$work/volume:/var/lib/hospital-node" "$container" -- hospital-node "$@"; }
inside found heart --name bern --address bern:4001 --invite aachen,chur | grep -q 'join hn1-' || fail "found prints no invitation"
[ "$(stat -c %u "$work/volume/identity.key")" = 65532 ] || fail "the program runs as $(stat -c %u "$work/volume/identity.key")"
inside status | grep -q 'Waiting for aachen and chur' || fail "the home does not outlast a command"
inside demo --quiet >/dev/null
echo "the image: built, a home in its volume, and the demo, not as root"
