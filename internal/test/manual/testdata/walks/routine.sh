# Routine operations on one cluster that requires authentication. A lab provides the monitor and the hosts h1 to h3. The
# scripts in testdata/host stand in for ssh, scp and systemctl, and simulate further hosts as directories.
# needs: ps:procps
installed
export PATH=$TESTDATA/host:$PATH HOSTS=~/hosts LOOPBACK=127.0.1 UNITS=$CHECKOUT/deploy/systemd ZEPH_CLUSTER=~/lab/zeph.yaml
zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --pg-num 8 --no-page
says 'already running' zeph lab up --dir lab --auth cephx --osds 3 --no-page
says 'applies only to a new lab' zeph lab up --dir lab --osds 4 --no-page
store demo

block docs/operate/routine.md 'scp /etc/zeph/zeph.yaml /etc/zeph/zeph.client.bootstrap-osd.keyring'
says '"osds":[3,4]' sh -c 'zeph osd ok-to-stop h4 -o json | tr -d " \n"'
says 'osd.4 in' ssh h4 zeph-osd add /srv/disk1 /srv/disk2
says '/srv/disk2' ssh h4 grep ^ReadWritePaths= /etc/systemd/system/zeph-osd@4.service.d/disk.conf
says 'osd  5 up, 5 in' zeph status
await clean
stored demo

block docs/operate/routine.md 'zeph host maintenance enter'
says 'host h4 is in maintenance' zeph health
says 'Down for maintenance: h4' zeph status
says 'osd.3 stays in' zeph status
says 'still down: osd.3, osd.4' zeph host maintenance exit h4
says 'would stop serving' zeph host maintenance enter h1
stored demo

block docs/operate/routine.md 'ssh h4 systemctl start zeph-osd@3 zeph-osd@4'
await clean
stored demo

block docs/operate/routine.md 'ssh h4 systemctl stop zeph-osd@3'
rm -r "$HOSTS/h4/srv/disk1"
mkdir -p "$HOSTS/h4/srv/disk1/lost+found"

block docs/operate/routine.md 'ssh h4 systemctl start zeph-osd@3'
await clean
ssh h4 systemctl stop zeph-osd@4
mv "$HOSTS/h4/srv/disk2" "$HOSTS/h4/srv/unmounted"
mkdir "$HOSTS/h4/srv/disk2"
says 'zeph osd replace 4 --yes' ssh h4 systemctl start zeph-osd@4
says 'is the directory of osd.4' ssh h4 zeph-osd add /srv/disk2
mv -T "$HOSTS/h4/srv/unmounted" "$HOSTS/h4/srv/disk2"
ssh h4 systemctl start zeph-osd@4
await clean
zeph lab osd replace h1 --yes
await clean
stored demo

block docs/operate/routine.md 'zeph host drain'
zeph lab osd add 5 --location host=h5
says 'still part of the cluster' zeph lab osd rm h5 --yes
zeph lab osd kill h5
zeph host rm h5 --yes
zeph lab osd rm h5 --yes
test ! -e lab/osd.5
says 'osd  3 up, 3 in' zeph status
says 'expected an id' zeph osd out h4
says 'finds only 2 of the 3 OSDs' zeph host drain h1
await clean
stored demo

block docs/operate/routine.md 'scp /etc/zeph/zeph.yaml /etc/zeph/zeph.mon.keyring h5:/etc/zeph/'
await says 'mon  3 of 3' zeph status
scp /etc/zeph/zeph.yaml /etc/zeph/zeph.client.bootstrap-osd.keyring h8:/etc/zeph/
says "needs the monitors' keyring" ssh h8 systemctl start zeph-mon@d
zeph-mon new-cluster --cluster other.yaml --auth cephx a=127.0.0.1
mv other.mon.keyring "$HOSTS/h8/etc/zeph/zeph.mon.keyring"
says 'belongs to another cluster' ssh h8 systemctl start zeph-mon@d
rm "$HOSTS/h8/etc/zeph/zeph.mon.keyring"
stored demo

block docs/operate/routine.md 'ssh h6 systemctl disable'
says "$LOOPBACK.7:7100" zeph mon ls
says 'mon.a is the last monitor left' zeph mon rm a

block docs/operate/routine.md 'zeph mon rm'
zeph lab mon stop a
await says 'mon  2 of 2' zeph status
stored demo

block docs/operate/routine.md 'zeph gc demo'
printed 'would remove'
stored demo

block docs/operate/routine.md 'zeph mon refresh'
says 'already lists mon.b, mon.c' ssh h5 zeph mon refresh
ssh h5 systemctl stop zeph-mon@b
ssh h5 systemctl start zeph-mon@b
await says 'zeph mon refresh --from' ssh h8 zeph mon refresh --timeout 1s
says 'now lists mon.b, mon.c' ssh h8 zeph mon refresh --from "$LOOPBACK.7"
stored demo
