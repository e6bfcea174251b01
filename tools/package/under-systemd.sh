#!/usr/bin/env bash
# What systemd.sh runs in the system that it has booted. Three packaged nodes found a federation as the commands advise, and train
# with probe.py in the sandbox.
set -euo pipefail
fail() { echo "$*"; journalctl -n 30 --no-pager; tail /var/lib/hospital-node/studies/*/program.log; exit 1; }
eventually() {
  local end=$((SECONDS + 180))
  until "$@" >/dev/null 2>&1; do [ "$SECONDS" -lt "$end" ] || fail "never succeeds: $*"; sleep 0.3; done
}
# follow OUTPUT: runs the systemctl command that an output advises.
follow() { eval "$(grep -o 'systemctl enable .*' <<<"$1" || echo 'fail "no advice to use systemctl: $1"')" 2>/dev/null; }
declare -A home=([bern]=/var/lib/hospital-node@bern [aachen]=/var/lib/hospital-node [chur]=/var/lib/hospital-node@chur)
at() { hospital-node "${@:2}" --home "${home[$1]}"; }

cd /root
dpkg --force-unsafe-io -i /check/package.deb >/dev/null 2>&1
systemctl enable --now consilium-program.socket 2>/dev/null
for n in bern aachen chur; do
  install -d -m 700 -o hospital-node -g hospital-node "${home[$n]}"
  echo 'program = "unix:/run/consilium/program.sock"' | install -m 600 -o hospital-node /dev/stdin "${home[$n]}/config.toml"
done

invitations=$(at bern found heart --address 127.0.0.1:4001 --invite aachen,chur)
follow "$invitations"
follow "$(eval "$(grep -A1 '^aachen:' <<<"$invitations" | tail -n 1)" 2>&1)" # as pasted
follow "$(at chur join "$(grep -A1 '^chur:' <<<"$invitations" | grep -o 'hn1-.*')" --address 127.0.0.1:4003 2>&1)"
eventually at bern code
code=$(at bern code | head -n 1)
confirm() { at "$1" confirm "$code" <<<y; }
for n in aachen chur bern; do eventually confirm $n; done
for n in aachen chur bern; do eventually at $n study list; done

groupadd radiology
install -d -m 750 -g radiology /data/xrays
install -m 640 -g radiology /dev/null /data/xrays/1.png
for file in {/srv,/var/tmp,/tmp,/run,/dev/shm}/export.csv /etc/export.conf /data/other.csv /opt/library.py; do
  install -m 644 /dev/null "$file"
done
cp /check/probe.py .
hospital-node program check -- python3 probe.py >/dev/null

# propose NAME SETTING [FLAG]: a study of probe.py, from root's own folder.
propose() {
  printf 'name = "%s"\nrounds = 2\n[program]\nfile = "program.toml"\n[program.settings]\n%s\n' "$1" "$2" >"$1.toml"
  at bern study propose "$1.toml" --exact --quiet "${@:3}" >/dev/null
}
# approve NAME SETTING [FOLDER]: such a study, which all approve, each with its subfolder of FOLDER.
approve() {
  propose "$1" "$2" ${3:+"--folder=$3/bern"}
  for n in aachen chur; do eventually at $n study approve "$1" --exact ${3:+"--folder=$3/$n"}; done
}
no_programs() { [ -z "$(systemctl list-units --no-legend --state=active,activating,deactivating 'consilium-program@*')" ]; }

approve sealed 'readable = ["/opt/library.py"]'
at bern study watch sealed --timeout 3m >/dev/null 2>&1 || fail "the sandbox shows other files than /usr and /opt"
eventually no_programs
! journalctl -u 'consilium-program@*' | grep 'Failed with result' || fail "a successful study has failed units"

mkdir /etc/systemd/system/consilium-program@.service.d
printf '[Service]\nBindReadOnlyPaths=/data/xrays\nSupplementaryGroups=radiology\n' >/etc/systemd/system/consilium-program@.service.d/override.conf
systemctl daemon-reload
approve granted 'readable = ["/data/xrays/1.png", "/opt/library.py"]'
at bern study watch granted --timeout 3m >/dev/null 2>&1 || fail "the grant of docs/reference/programs.md does not show that folder alone"
at aachen record export granted >/dev/null && [ -s granted.zip ] || fail "root gets no export in its own folder"

# The folder in the archive is far too large to copy.
usermod -aG radiology hospital-node
systemctl restart hospital-node hospital-node@bern hospital-node@chur
for n in bern aachen chur; do
  for folder in /srv/{exports,archive}/$n; do
    mkdir -p "$folder/train"
    echo $n >"$folder/train/name"
  done
  eventually at $n study list
done
truncate -s 1T /srv/archive/aachen/volume.nii
(cd /srv/archive/aachen/train && seq 200000 | xargs touch)
chgrp radiology /srv/{exports,archive}
chmod 750 /srv/{exports,archive}
hospital-node program check --reads data --folder /srv/exports/bern -- python3 probe.py >/dev/null
approve copied 'in_place = false' /srv/exports
at bern study watch copied --timeout 3m >/dev/null 2>&1 || fail "the sandbox gets no copy of a folder"

propose early 'in_place = false' --folder /srv/exports/bern
echo 'BindReadOnlyPaths=-/srv/archive' >>/etc/systemd/system/consilium-program@.service.d/override.conf
systemctl daemon-reload
for n in bern aachen chur; do echo 'archives = ["/srv/archive"]' >>"${home[$n]}/config.toml"; done
for n in aachen chur; do eventually at $n study approve early --exact --folder /srv/exports/$n; done
names_archive() { at bern study list early | tr -s ' \n' ' ' | grep 'whole archive /srv/archive'; }
eventually names_archive
! refusal=$(at bern study approve early 2>&1) && grep -q /srv/archive <<<"$refusal" || fail "an archive that was not shown is approved"
at bern study approve early >/dev/null 2>&1 || fail "the repeated approval is refused too"
at bern study watch early --timeout 3m >/dev/null 2>&1 || fail "a second approval does not admit the archive"

approve in-place 'in_place = true' /srv/archive
at bern study watch in-place --timeout 3m >/dev/null 2>&1 || fail "the sandbox does not read an archive in place"

hospital-node program check -- python3 probe.py >/dev/null
approve lacking 'module = "monai"'
eventually grep -rq 'ModuleNotFoundError for the module monai' "${home[aachen]}/studies" --include=program.log
systemctl stop hospital-node 'hospital-node@*'
eventually no_programs
[ -z "$(systemctl list-units --no-legend --failed 'consilium*' 'hospital-node*')" ] || fail "units have failed: $(systemctl --failed)"

echo "under $(systemctl --version | head -n 1): three services, a sealed sandbox, a granted folder, a copy, an archive, a missing module, no failed unit"
touch /report/passed
