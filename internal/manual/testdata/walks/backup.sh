# Backups of a pool, and the loss of first the monitor and then the whole cluster.
installed
export ZEPH_CLUSTER=~/lab/zeph.yaml
DATA=$PWD/lab
intact() {
	says cat zeph cat demo/photos/cat
	says black zeph xattr get demo/photos/cat color
	says 3 zeph omap get demo/photos/cat age
	says secret zeph cat demo/notes -n tenant
	zeph cat demo/photos/large | cmp - large
	stored demo
}
zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --pg-num 4 --no-page
zeph auth get-or-create client.app mon 'allow r' >/dev/null
head -c 5000000 /dev/urandom >large
zeph put demo/photos/large large
echo cat | zeph put demo/photos/cat - --xattr color=black
zeph omap set demo/photos/cat age 3
echo secret | zeph put demo/notes - -n tenant
store demo

block docs/operate/backup.md 'umask 077'
says demo cat backup/pools.json
test "$(stat -c %a backup/demo.tar)" = 600

block docs/operate/backup.md 'zeph pool export demo -'
mkdir extracted
tar -xf backup/demo.tar -C extracted
cmp extracted/objects/photos/large large
says secret cat extracted/namespaces/tenant/notes
head -c 3000000 backup/demo.tar >truncated.tar
says truncated zeph pool import truncated.tar --dry-run
echo dog | zeph put demo/photos/cat -
zeph rm demo/photos/large
says '0 added, 1 removed, 1 modified' zeph snap diff demo nightly
says 'differs in its data' zeph pool import backup/demo.tar demo --prefix photos/cat
says dog zeph cat demo/photos/cat

block docs/operate/backup.md 'zeph snap diff'
intact
says 'no changes' zeph snap diff demo nightly
zeph lab down
rm -r lab/mon.a

block docs/operate/backup.md 'zeph-mon recover --name'
zeph lab up --dir lab --no-page
says client.app zeph auth ls
intact
zeph lab down --rm
zeph lab up --dir lab --mons 1 --osds 3 --no-pool --no-page

block docs/operate/backup.md 'zeph pool create'
intact
says 'already there: 11' zeph pool import backup/demo.tar demo
