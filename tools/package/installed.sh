#!/usr/bin/env bash
# The .deb installed, removed and installed again: tools/package/installed.sh FILE.deb
# In a copy of this machine's files that is gone afterwards. It needs Debian, root and the right to mount.
set -euo pipefail
if [ -z "${APART:-}" ]; then
  { command -v dpkg && command -v systemd-analyze && unshare --mount --net mount -t tmpfs none /mnt; } >/dev/null 2>&1 ||
    { echo "left out: the .deb is installed by root, on Debian with systemd"; exit 77; }
  echo "installing $(basename "$1") in a copy of this machine's files; that takes half a minute"
  APART=yes exec unshare --mount --net "$0" "$(realpath "$1")"
fi
mount -t tmpfs none /mnt
mkdir /mnt/changed /mnt/work /mnt/all
mount -t overlay -o lowerdir=/,upperdir=/mnt/changed,workdir=/mnt/work none /mnt/all
mount --rbind /proc /mnt/all/proc
mount --rbind /dev /mnt/all/dev
cp "$1" /mnt/all/tmp/package.deb
mkdir /mnt/all/tmp/checkout
mount --bind "$(dirname "$0")/../.." /mnt/all/tmp/checkout
ip link set lo up

chroot /mnt/all bash -euo pipefail <<'END'
fail() { echo "$*" >&2; exit 1; }
home=/var/lib/hospital-node
unit=/usr/lib/systemd/system/hospital-node.service
as_node() { setpriv --reuid=hospital-node --regid=hospital-node --init-groups hospital-node "$@" --home $home; }

said=$(dpkg --no-triggers --force-unsafe-io -i /tmp/package.deb 2>&1)
grep -q "hospital-node found" <<<"$said" || fail "the first installation does not say what comes next: $said"
[ "$(stat -c '%U %a' $home)" = "hospital-node 700" ] || fail "the home belongs to: $(stat -c '%U %a' $home)"
[ -z "$(find /usr/share/doc/hospital-node -xtype l)" ] || fail "the package has dangling links"
[ ! -e /etc/systemd/system/multi-user.target.wants/hospital-node.service ] || fail "it starts without a home"
said=$(systemd-analyze verify --man=no $unit 2>&1) && [ -z "$said" ] || fail "systemd: $said"
ln $unit /tmp/hospital-node@dresden.service
said=$(systemd-analyze verify --man=no /tmp/hospital-node@dresden.service 2>&1) && [ -z "$said" ] || fail "systemd: $said"
[ -e /usr/lib/systemd/system/hospital-node@.service ] || fail "there is no service for another home"
systemd-analyze security --offline=true --threshold=20 --no-pager $unit | tail -n 1
ln ${unit%/*}/consilium-program@.service /tmp/consilium-program@1.service
said=$(systemd-analyze verify --man=no /tmp/consilium-program@1.service 2>&1) || fail "systemd: $said"
said=$(echo "$said" | grep -v "Unknown key.*'BindLogSockets'" || true) # before systemd 257, which binds no such sockets
[ -z "$said" ] || fail "systemd: $said"

/tmp/checkout/tools/package/over-ssh.sh /tmp/checkout </dev/null
find $home -mindepth 1 -delete

as_node init --outbound --quiet >/dev/null
key=$(sha256sum $home/identity.key)

# A lost disk: root restores, and the service's user has to be able to read that.
echo "four words that open it" >/tmp/phrase
hospital-node backup /tmp/home.age --home $home --passphrase-file /tmp/phrase --quiet >/dev/null
find $home -mindepth 1 -delete
hospital-node restore /tmp/home.age --home $home --passphrase-file /tmp/phrase --quiet >/dev/null
as_node id >/dev/null || fail "the service cannot read what root restored"
[ -z "$(find $home ! -user hospital-node)" ] || fail "files in the home belong to others: $(find $home ! -user hospital-node)"

# What the shell completes. The function is a part of the package bash-completion, which need not be here.
_get_comp_words_by_ref() { words=("${COMP_WORDS[@]}") cword=$COMP_CWORD cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]}; }
set +eu
. /usr/share/bash-completion/completions/hospital-node
COMP_LINE="hospital-node study ap" COMP_POINT=22 COMP_TYPE=9 COMP_WORDS=(hospital-node study ap) COMP_CWORD=2
__start_hospital-node 2>/dev/null
set -eu
[ "${COMPREPLY[*]}" = "approve" ] || fail "\"study ap\" is completed as: ${COMPREPLY[*]}"

dpkg -r hospital-node >/dev/null 2>&1
[ ! -e /usr/bin/hospital-node ] || fail "it is still there"
dpkg --no-triggers --force-unsafe-io -i /tmp/package.deb >/dev/null
as_node id >/dev/null
said=$(dpkg --purge hospital-node 2>&1)
grep -q "$home stays" <<<"$said" || fail "a purge does not say that the home stays: $said"
[ "$(sha256sum $home/identity.key)" = "$key" ] || fail "removing it took the hospital's key away"
echo "the .deb: installed, a home restored, removed, installed and purged; the home stays"
END
