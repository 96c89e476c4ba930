#!/usr/bin/env bash
# Install the Debian package from dist/release on a fresh Debian system, and start a cluster as docs/operate/install.md
# describes.
#
#   make release PLATFORMS=linux/amd64 && sudo make release-trial
#
# The system is a directory created by debootstrap. It boots with systemd-nspawn, in a network namespace that has only
# loopback. The first run needs Debian's archive; later ones use what it left in dist/trial.
set -euo pipefail
cd "$(dirname "$0")/../.."

for need in debootstrap:debootstrap systemd-nspawn:systemd-container; do
	if ! command -v "${need%%:*}" >/dev/null; then
		echo "$0: needs ${need%%:*}: apt-get install ${need#*:}" >&2
		exit 1
	fi
done
package=$(ls dist/release/zeph_*_"$(dpkg --print-architecture)".deb 2>/dev/null || true)
if [ -z "$package" ]; then
	echo "$0: there is no package in dist/release: make release writes it" >&2
	exit 1
fi
base=dist/trial/debian
if [ ! -e "$base/complete" ]; then
	rm -rf "$base" && mkdir -p "$base"
	debootstrap --variant=minbase --include=systemd-sysv,dbus,ca-certificates bookworm "$base"
	touch "$base/complete"
fi
host=$PWD/dist/trial/host
rm -rf "$host"
trap 'rm -rf "$host"' EXIT
cp -a "$base" "$host"
cp "$package" "$host/root/"

# The commands of docs/operate/install.md, where the host's only address is 127.0.0.1.
cat >"$host/root/trial" <<'END'
#!/bin/bash
cd /root
set -ex
apt-get install -y ./zeph_*.deb

zeph-mon new-cluster --auth cephx --cluster /etc/zeph/zeph.yaml a=127.0.0.1
systemctl enable --now zeph-mon@a zeph-osd@0 zeph-osd@1 zeph-osd@2
zeph status

zeph health --check
zeph crush rule create-replicated by-osd --type osd
zeph pool create demo --rule by-osd
zeph put demo/a /etc/os-release
systemctl restart zeph-osd@1 zeph-mon@a
zeph get demo/a - | cmp - /etc/os-release
until zeph health --check; do sleep 1; done

# The disk operations of docs/operate/routine.md. Like a new file system, each disk belongs to root.
disk() { mkdir -p "$1" && mount -t tmpfs -o mode=755,size=1G disk "$1" && mkdir -m 700 "$1/lost+found"; }
healthy() { until zeph health --check && zeph status | grep "osd  $1 up, $1 in"; do sleep 1; done; }
disk /var/lib/zeph/osd.3
systemctl enable --now zeph-osd@3
disk /srv/disk1
disk /srv/disk2
zeph-osd add /srv/disk1 /srv/disk2
healthy 6
systemctl stop zeph-osd@4
zeph osd replace 4 --yes
umount /srv/disk1
disk /srv/disk1
systemctl start zeph-osd@4
healthy 6
disk /var/lib/zeph/osd.0 # over a running OSD, which exits and then waits to be replaced
until journalctl -u zeph-osd@0 | grep 'zeph osd replace 0'; do sleep 1; done
zeph osd replace 0 --yes
healthy 6
zeph get demo/a - | cmp - /etc/os-release

apt-get purge -y zeph
test -e /var/lib/zeph/osd.0 -a ! -e /usr/bin/zeph
touch /root/passed
END
chmod +x "$host/root/trial"
cat >"$host/etc/systemd/system/trial.service" <<'END'
[Unit]
After=multi-user.target
[Service]
Type=oneshot
ExecStart=/root/trial
ExecStopPost=systemctl poweroff --no-block
StandardOutput=file:/root/log
StandardError=inherit
END
mkdir -p "$host/etc/systemd/system/default.target.wants"
ln -s ../trial.service "$host/etc/systemd/system/default.target.wants/trial.service"

status=0
timeout 300 unshare --net sh -c 'ip link set lo up && exec systemd-nspawn --quiet --register=no --keep-unit --boot -D "$0"' "$host" \
	</dev/null >dist/trial/console 2>&1 || status=$?
cat "$host/root/log" || cat dist/trial/console
if [ ! -e "$host/root/passed" ]; then
	echo "the trial failed (systemd-nspawn: exit code $status); dist/trial/console has what the host printed" >&2
	exit 1
fi
echo "passed"
