#!/usr/bin/env bash
# Boots a Debian with systemd, and runs under-systemd.sh in it with the package: tools/package/systemd.sh FILE.deb FOLDER
# FOLDER keeps the Debian, which debootstrap makes if it is missing; what the run changes is gone afterwards. The system has its own
# processes, mounts, network, devices and control groups, and cannot change the kernel's settings. It needs root and cgroup v2.
set -euo pipefail
here=$(realpath "$(dirname "$0")")

if [ "$1" = boot ]; then # as process 1 of the new namespaces: boot FILE.deb FOLDER WORK
  mount -t tmpfs none "$4/layers"
  mkdir "$4"/layers/{changed,work,root}
  root=$4/layers/root
  mount -t overlay -o "lowerdir=$3,upperdir=$4/layers/changed,workdir=$4/layers/work" none "$root"
  cd "$root"

  mount -t proc none proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro none sys
  mount -t cgroup2 none sys/fs/cgroup
  mount -t tmpfs -o mode=755 none dev
  for device in "null c 1 3" "zero c 1 5" "full c 1 7" "random c 1 8" "urandom c 1 9" "tty c 5 0"; do mknod -m 666 dev/$device; done
  mkdir dev/pts
  mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
  ln -s pts/ptmx dev/ptmx

  mkdir check report old
  mount --bind "$4/report" report
  cp "$2" check/package.deb
  cp "$here/under-systemd.sh" "$here/testdata/probe.py" check
  cat >etc/systemd/system/check.service <<'END'
[Unit]
SuccessAction=exit-force
FailureAction=exit-force
Wants=dbus.socket
[Service]
ExecStart=/check/under-systemd.sh
StandardOutput=file:/report/output
RuntimeMaxSec=900
END
  pivot_root . old
  umount -l /old
  mount --make-rshared /
  exec env -i container=check /lib/systemd/systemd --unit=check.service </dev/null >/dev/null 2>&1
fi

hierarchy=$(findmnt -n -f -t cgroup2 -o TARGET) && [ "$(id -u)" = 0 ] || { echo "systemd is booted by root, with cgroup v2" >&2; exit 77; }
[ -x "$2/lib/systemd/systemd" ] ||
  debootstrap --variant=minbase --include=systemd,dbus,init-system-helpers,passwd,python3,python3-numpy bookworm "$2" >/dev/null

work=$(mktemp -d)
group=$hierarchy$(sed -n 's/^0:://p' /proc/self/cgroup)/consilium-${work##*.}
trap 'rm -rf "$work"; find "$group" -depth -type d -delete' EXIT
mkdir "$group" "$work/layers" "$work/report"
(
  echo "$BASHPID" >"$group/cgroup.procs"
  exec unshare --pid --mount --net --cgroup --uts --ipc --kill-child "$here/systemd.sh" boot "$(realpath "$1")" "$(realpath "$2")" "$work"
) || true # under-systemd.sh gives the verdict
cat "$work/report/output"
[ -e "$work/report/passed" ]
