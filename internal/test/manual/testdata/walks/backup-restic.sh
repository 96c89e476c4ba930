# Two nights of backups into a local restic repository, and then the loss of the cluster and its backup disk.
# needs: restic:restic
installed
export ZEPH_CLUSTER=~/lab/zeph.yaml RESTIC_REPOSITORY=$PWD/repository RESTIC_PASSWORD_FILE=$PWD/password
cluster() { zeph lab up --dir lab --auth cephx --mons 1 --osds 1 --no-page "$@"; }
head -c 24 /dev/urandom | base64 >password
cluster --pg-num 4
store demo

block docs/operate/backup.md 'restic init'
block docs/operate/backup.md 'restic forget'
zeph put demo/first-night.tar backup/*/demo.tar
zeph cat demo/first-night.tar >first-night.tar
block docs/operate/backup.md 'restic forget'
test "$(ls backup | wc -l)" = 1
zeph lab down --rm
rm -r backup
cluster --no-pool

block docs/operate/backup.md 'restic restore'
stored demo
zeph cat demo/first-night.tar | cmp - first-night.tar
