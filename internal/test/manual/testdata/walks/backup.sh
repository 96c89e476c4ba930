# Backups of a pool, and the loss of first the monitor and then the whole cluster.
# needs: strace:strace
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
zeph auth get-or-create client.app mon 'allow r' osd 'allow r pool=demo' --out app.keyring
head -c 5000000 /dev/urandom >large
zeph put demo/photos/large large
echo cat | zeph put demo/photos/cat - --xattr color=black
zeph omap set demo/photos/cat age 3
echo secret | zeph put demo/notes - -n tenant
store demo

block docs/operate/backup.md 'zeph backup ls backup'
printed 'secret keys are in' verified
generation=$(ls backup)
test "$(stat -c %a backup/*/* | sort -u)" = 600
test "$(zeph snap ls demo | grep -c backup-)" = 0
mkdir extracted
tar -xf backup/*/demo.tar -C extracted
cmp extracted/objects/photos/large large
says secret cat extracted/namespaces/tenant/notes

# A share that cannot sync its directory gets a warning, but an I/O error is still a failure.
share() { strace -f -o /dev/null -P "$PWD/share" -e trace=fsync -e "inject=fsync:error=$1" "${@:2}"; }
mkdir share
share EINVAL zeph backup create share
touch "share/$(ls share)/.DS_Store"
share EOPNOTSUPP zeph backup create share --keep 1 >said 2>&1
grep 'cannot sync directories' said
grep 'DS_Store, which is not part of the backup' said
test "$(find share -name demo.tar | wc -l)" = 1
share EINVAL zeph pool export demo share/demo.tar 2>said
grep 'cannot sync directories' said
fails share EIO zeph backup create share
fails share EIO zeph pool export demo share/demo.tar

# The pool is emptied by mistake, and the job runs again.
zeph rm -r demo --yes
says 'pool demo had 11 objects then' zeph backup create backup --keep 1
says "restore from backup/$generation," zeph backup restore backup --pool demo
says 'add --yes' zeph backup rm "backup/$(ls backup | tail -n 1)"
zeph backup rm "backup/$(ls backup | tail -n 1)" --yes
says 'pool demo is not empty' zeph backup restore backup

block docs/operate/backup.md '--as yesterday'
intact
stored yesterday

# The copy looks as it would after an interrupted restore.
zeph pool set yesterday application restoring:0123456789abcdef
says POOL_RESTORE_UNFINISHED zeph health detail
fails zeph backup create other --exclude demo
says incomplete zeph backup ls other
zeph backup abandon --yes
zeph backup create other --exclude demo
zeph pool rm yesterday yesterday --yes
echo dog | zeph put demo/photos/cat -
says 'differs in its data' zeph backup restore backup --pool demo
says dog zeph cat demo/photos/cat

block docs/operate/backup.md 'zeph pool import backup/' GENERATION "$generation"
intact
gzip -dc demo.tar.gz | zeph pool import - --dry-run
zeph lab down
rm -r lab/mon.a

block docs/operate/backup.md 'zeph-mon recover --name' GENERATION "$generation"
zeph lab up --dir lab --no-page
says client.app zeph auth ls
intact
says 'in use' zeph backup restore backup --pool demo --as other --credentials
zeph lab down --rm
zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --no-pool --no-page

block docs/operate/backup.md 'zeph backup restore backup --credentials'
intact
zeph auth get client.app --out new.keyring
test "$(grep 'key =' app.keyring)" = "$(grep 'key =' new.keyring)"
says cat zeph --name client.app --keyring new.keyring cat demo/photos/cat
zeph backup restore backup --credentials
zeph auth rm client.app --yes
says 'in use' zeph backup restore backup --credentials
