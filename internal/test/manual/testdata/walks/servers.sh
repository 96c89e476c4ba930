# The Debian package under the real systemd: install.md's section "Servers", an upgrade of the package, and the disk and
# monitor operations of routine.md that depend on the units.
#
# scripts/release/trial.sh sets ZEPH_TEST_ROOT to a fresh Debian, ZEPH_TEST_DEB to the package to test, and
# ZEPH_TEST_FIRST_DEB to the one that creates the cluster.
# needs: systemd-nspawn:systemd-container apt:apt curl:curl git:git
. "$TESTDATA/systemd.sh"
if ! booted; then
	for name in ZEPH_TEST_{ROOT,DEB,FIRST_DEB}; do # the checkout's dist directory is only in $SOURCE
		declare "$name=${!name/#"$CHECKOUT"/$SOURCE}"
	done
	if [ -z "${ZEPH_TEST_DEB:-}" ]; then
		go run ./scripts/release -reproducible=false -platforms "linux/$(go env GOARCH)" -o "$WALK/release"
		ZEPH_TEST_DEB=$(ls "$WALK"/release/*.deb)
	fi
	cp "$ZEPH_TEST_DEB" "$WALK/new.deb"
	cp "${ZEPH_TEST_FIRST_DEB:-$ZEPH_TEST_DEB}" "$WALK/first.deb"
	# With an address in each of four networks, the monitors of this host can stand in for those of several.
	for net in 0 1 2 3; do ip address add 10.0.$net.1/24 dev lo; done
	boot "${ZEPH_TEST_ROOT:-/}"
fi
healthy() { await says "osd  $1 up, $1 in" zeph status && await zeph health --check; }

cp "$WALK/first.deb" zeph_1_amd64.deb
block docs/operate/install.md 'apt install'
printed 'mon  1 of 1'
healthy 3
systemctl is-enabled zeph-mon@a zeph-osd@{0,1,2}
test -e /etc/zeph/zeph.client.admin.keyring -a -e /usr/share/doc/zeph/docs/operate/install.md

block docs/operate/install.md 'zeph pool create demo --rule by-osd'
await clean
store demo

says 127.0.0.1 zeph osd dump -o json
block docs/operate/install.md 'ZEPH_PUBLIC_NETWORK=10.0.0.0/24'
await fails says 127.0.0.1 zeph osd dump -o json
says 10.0.0.1 zeph osd dump -o json
healthy 3
stored demo

zeph pool create s3 --rule by-osd
block docs/operate/install.md 'systemctl enable --now zeph-s3'
key=$(sed -n 's/^access key\s*//p' "$OUTPUT"):$(sed -n 's/^secret key\s*//p' "$OUTPUT")
s3() {
	curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user "$key" -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
		"http://10.0.0.1:9000/$1" "${@:2}"
}
s3_stored() { s3 photos/sample | cmp - "$(samples)/9000000"; }
await s3 photos -X PUT
s3 photos/sample -T "$(samples)/9000000"
s3_stored

# Installing a package restarts nothing.
pids() { systemctl show --property=MainPID zeph-s3 zeph-mon@a zeph-osd@{0,1,2}; }
before=$(pids)
dpkg --install --force-confold "$WALK/new.deb"
test "$(pids)" = "$before"
for unit in zeph-s3 zeph-mon@a zeph-osd@{0,1,2}; do
	systemctl restart $unit
	healthy 3
done
stored demo

# A daemon comes back after SIGHUP, and its own file of options wins. The gateway may be given a privileged port.
echo ZEPH_S3_LISTEN=:443 >/etc/default/zeph-s3
mkdir /etc/systemd/system/zeph-s3.service.d
printf '[Service]\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n' >/etc/systemd/system/zeph-s3.service.d/port.conf
systemctl daemon-reload
systemctl kill --signal=HUP zeph-s3
await curl -sS http://10.0.0.1:443/
rm /etc/default/zeph-s3
systemctl restart zeph-s3

block docs/operate/backup.md 'zeph-backup.timer'
says zeph-backup.service systemctl list-timers
systemctl start zeph-backup
says '1 bucket' zeph backup ls /var/backups/zeph/2*

# Like a new file system, each disk belongs to root. It is as large as the free space that the first OSDs have, so that
# their CRUSH weights still fit after a replacement.
size=$(($(stat -f -c '%a * %S' /)))
disk() { mkdir -p "$1" && mount -t tmpfs -o "mode=755,size=$size" disk "$1" && mkdir -m 700 "$1/lost+found"; }
disk /var/lib/zeph/osd.3
systemctl enable --now zeph-osd@3
disk /srv/disk1
disk /srv/disk2
says 'mount --bind' zeph-osd add /home/disk
chown nobody /srv/disk1
says 'chown -hR zeph:zeph /srv/disk1' zeph-osd add /srv/disk1
chown -hR zeph:zeph /srv/disk1
zeph-osd add /srv/disk1 /srv/disk2
healthy 6
await clean
systemctl stop zeph-osd@4
await zeph osd replace 4 --yes
umount /srv/disk1
disk /srv/disk1
systemctl start zeph-osd@4
healthy 6
await clean
disk /var/lib/zeph/osd.0 # over a running OSD, which exits and then waits to be replaced
await says 'zeph osd replace 0' journalctl -u zeph-osd@0
await zeph osd replace 0 --yes
healthy 6
stored demo

# Add two monitors, replace one with an empty disk at another address, and remove the first.
monitor() { sed -i "s,^\(ZEPH_PUBLIC_NETWORK=\).*,\1$2," /etc/default/zeph && systemctl enable --now "zeph-mon@$1"; }
monitor b 10.0.1.0/24
monitor c 10.0.2.0/24
await says 'mon  3 of 3' zeph status
systemctl disable --now zeph-mon@c
disk /var/lib/zeph/mon.c
monitor c 10.0.3.0/24
await says 10.0.3.1:7100 zeph mon ls
await says 'mon  3 of 3' zeph status
await zeph mon rm a --yes
systemctl disable --now zeph-mon@a

# The cluster file now lists no current monitor, so the daemons depend on the addresses that they have saved.
await grep -r 10.0.3.1 /var/lib/zeph-s3
systemctl restart zeph-s3 zeph-osd@1 zeph-mon@b
await s3_stored
zeph mon refresh
healthy 6
stored demo

# A monitor that root has recovered starts under its unit.
systemctl stop zeph-mon@b zeph-mon@c
zeph-mon recover --name b --data /var/lib/zeph/mon.b --cluster /etc/zeph/zeph.yaml --yes
systemctl start zeph-mon@b
zeph mon rm c --yes
healthy 6
stored demo

apt-get purge -y zeph
fails systemctl is-active zeph-s3 zeph-mon@b zeph-osd@1
test -e /var/lib/zeph/osd.1/super -a ! -e /usr/bin/zeph
