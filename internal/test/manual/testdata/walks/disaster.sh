# A cluster that is started by hand, as in configure.md, loses most of its monitors, and then all of them. One machine
# has the addresses of all hosts.
installed
for host in 1 2 3 4; do
	ip address add 10.0.0.$host/24 dev lo
	ip address add 10.1.0.$host/24 dev lo
done
mon() { zeph-mon run --name $1 --data /var/lib/zeph/mon.$1 --cluster zeph.yaml "${@:2}" >>mon.$1.log 2>&1 & }
osd() {
	zeph-osd run --mkfs --id $1 --data /var/lib/zeph/osd.$1 --cluster zeph.yaml --public-addr 10.0.0.$(($1 + 1)) \
		--cluster-addr 10.1.0.$(($1 + 1)) --crush-location "root=default rack=r1 host=h$(($1 + 1))" >>osd.$1.log 2>&1 &
}
stop() {
	pids=$(for name; do echo "$(</var/lib/zeph/$name/pid)"; done)
	kill $pids
	for pid in $pids; do await test ! -e /proc/$pid; done
}

block docs/operate/configure.md 'zeph-mon new-cluster'
for name in b c; do mon $name --mkfs; done
for id in 1 2 3; do osd $id; done
await says 'mon  3 of 3' zeph status
await says 'osd  4 up, 4 in' zeph status
says 10.0.0.3:7100 zeph mon ls
for text in 10.0.0.1: 10.1.0.1:; do says $text cat /var/lib/zeph/osd.0/addrs.json; done
for bucket in r1 h1; do says $bucket zeph osd tree; done
mkdir keyless && cp zeph.yaml keyless
keyless() { zeph --cluster keyless/zeph.yaml status; }
fails keyless
zeph pool create demo --pg-num 8
zeph config set osd osd_max_backfills 7
await clean
store demo

stop mon.a mon.b mon.c
rm -r /var/lib/zeph/mon.{b,c}
block docs/operate/recover.md 'zeph mon rm b'
says 'mon  1 of 1' zeph status
zeph pool create after --pg-num 4
await clean
stored demo

# The monitor's host is replaced, and the running OSDs find its new address in the cluster file.
stop mon.a
sed -i 's/10\.0\.0\.1:/10.0.0.4:/g' zeph.yaml
zeph-mon recover --name a --data /var/lib/zeph/mon.a --cluster zeph.yaml --yes
mon a
await says 10.0.0.4:7100 zeph mon ls
zeph pool create moved --pg-num 1
await clean

stop mon.a osd.{0,1,2,3}
rm -r /var/lib/zeph/mon.a
block docs/operate/recover.md 'zeph-osd export-maps'
mv /var/lib/zeph/osd.{2,3} /var/lib # they are on other hosts, and osd.2's host is unreachable
dry_run=$(text docs/operate/recover.md 'zeph-mon recover --from-osds')
says 'not read: osd.2.' eval "$dry_run"
fails eval "$dry_run"
test ! -e /var/lib/zeph/mon.a
block docs/operate/recover.md 'zeph-mon recover --from-osds' '*.maps' '*.maps --yes'
mv /var/lib/osd.{2,3} /var/lib/zeph
printed 'keys: lost'
mon a
block docs/operate/recover.md 'rm /var/lib/zeph/osd'
for id in 0 1 2 3; do osd $id; done
mon b --mkfs --public-addr 10.0.0.2
mon c --mkfs --public-addr 10.0.0.3
await says 'mon  3 of 3' zeph status
await clean
says after zeph pool ls
fails grep 'does not require authentication' mon.a.log
fails keyless
zeph config get osd.0 | grep -E 'osd_max_backfills +7'
stored demo
