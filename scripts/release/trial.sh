#!/usr/bin/env bash
# Install the Debian package from dist/release on a fresh Debian system, and follow docs/operate/install.md and
# routine.md.
#
#   make release PLATFORMS=linux/amd64 && sudo make release-trial
#   sudo scripts/release/trial.sh OLD.deb    # create the cluster with an earlier release's package, then upgrade
#
# The system is a directory created by debootstrap. It boots with systemd-nspawn, in a network namespace that has only
# loopback. The first run needs Debian's archive; later ones use what it left in dist/trial.
set -euo pipefail
earlier=${1:+$(realpath -e "$1")}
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
cp "$package" "$host/root/new.deb"
cp "${earlier:-$package}" "$host/root/first.deb"

# The host has an address in each of four networks, so that its monitors can stand in for those of several hosts.
cat >"$host/root/trial" <<'END'
#!/bin/bash
cd /root
set -ex
await() { until "$@"; do sleep 1; done; }
says() { "${@:2}" 2>&1 | grep -e "$1"; }
healthy() { await says "osd  $1 up, $1 in" zeph status && await zeph health --check; }
apt-get install -y ./first.deb

zeph-mon new-cluster --auth cephx --cluster /etc/zeph/zeph.yaml a=10.0.0.1
systemctl enable --now zeph-mon@a zeph-osd@0 zeph-osd@1 zeph-osd@2
zeph status

healthy 3
zeph crush rule create-replicated by-osd --type osd
zeph pool create demo --rule by-osd
zeph put demo/a /etc/os-release
apt-get install -y ./new.deb
for unit in zeph-mon@a zeph-osd@{0,1,2}; do
	systemctl restart "$unit"
	healthy 3
done
zeph get demo/a - | cmp - /etc/os-release

zeph pool create s3 --rule by-osd
systemctl enable --now zeph-s3
zeph-s3 key add client.admin >/dev/null
s3() { (exec 3<>/dev/tcp/127.0.0.1/9000 && printf 'GET / HTTP/1.0\r\n\r\n' >&3 && cat <&3); }
await says AccessDenied s3

# The disk operations of docs/operate/routine.md. Like a new file system, each disk belongs to root. It is as large
# as the free space that the first OSDs have, so that their CRUSH weights still fit after a replacement.
size=$(($(stat -f -c '%a * %S' /)))
disk() { mkdir -p "$1" && mount -t tmpfs -o "mode=755,size=$size" disk "$1" && mkdir -m 700 "$1/lost+found"; }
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
await says 'zeph osd replace 0' journalctl -u zeph-osd@0
zeph osd replace 0 --yes
healthy 6
zeph get demo/a - | cmp - /etc/os-release

# Add two monitors, replace one with an empty disk at another address, and remove the first.
monitor() { echo "ZEPH_PUBLIC_NETWORK=$2" >/etc/default/zeph && systemctl enable --now "zeph-mon@$1"; }
monitor b 10.0.1.0/24
monitor c 10.0.2.0/24
await says 'mon  3 of 3' zeph status
systemctl disable --now zeph-mon@c
disk /var/lib/zeph/mon.c
monitor c 10.0.3.0/24
await says 10.0.3.1:7100 zeph mon ls
await says 'mon  3 of 3' zeph status
zeph mon rm a --yes
systemctl disable --now zeph-mon@a

# The cluster file now lists no current monitor, so the daemons depend on the addresses that they have saved.
await grep -r 10.0.3.1 /var/lib/zeph-s3
systemctl restart zeph-s3 zeph-osd@1 zeph-mon@b
await says AccessDenied s3
zeph mon refresh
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
TimeoutStartSec=8min
ExecStopPost=sh -c 'journalctl >/root/journal; systemctl poweroff --no-block'
StandardOutput=file:/root/log
StandardError=inherit
END
mkdir -p "$host/etc/systemd/system/default.target.wants"
ln -s ../trial.service "$host/etc/systemd/system/default.target.wants/trial.service"

status=0
timeout 600 unshare --net sh -ec 'ip link set lo up
	for net in 0 1 2 3; do ip address add 10.0.$net.1/24 dev lo; done
	exec systemd-nspawn --quiet --register=no --keep-unit --boot -D "$0"' "$host" \
	</dev/null >dist/trial/console 2>&1 || status=$?
cat "$host/root/journal" >>dist/trial/console || true
cat "$host/root/log" || cat dist/trial/console
if [ ! -e "$host/root/passed" ]; then
	echo "the trial failed (systemd-nspawn: exit code $status); dist/trial/console has the host's console and journal" >&2
	exit 1
fi
echo "passed"
