# A server has an installed cluster, and its administrator also starts a lab, and then loses the lab's key.
# needs: /usr/bin/python3:python3-zmq
installed
small='--mons 1 --osds 1 --pg-num 2 --no-page'
python() { PYTHONPATH=$CHECKOUT/python /usr/bin/python3 -c 'import zeph; zeph.connect().close()'; }
XDG_STATE_HOME=~/daemons XDG_RUNTIME_DIR=~/daemons zeph lab up --dir real $small # another account's
mkdir -p /etc/zeph
cp real/zeph.yaml real/zeph.client.admin.keyring /etc/zeph/
echo thesis | zeph put demo/docs/thesis -

zeph lab up --dir lab $small 2>said
both="installed one (/etc/zeph/zeph.yaml) or the running lab in $PWD/lab"
says "$both" zeph put demo/results said
says "$both" zeph backup create nightly
says "$both" python
zeph lab ls
(eval "$(grep 'export ZEPH_CLUSTER=' said)" && zeph put demo/docs/scratch said && python)

zeph lab down
says "stopped lab in $PWD/lab" zeph rm -r demo/docs --yes
says "stopped lab in $PWD/lab" zeph rados -p demo rm docs/thesis
says "stopped lab in $PWD/lab" zeph pool create more
mkdir empty
says "stopped lab in $PWD/lab" zeph sync empty demo --delete
zeph sync demo copy
zeph backup create nightly --keep 7
python
test "$(zeph ls demo)" = docs/thesis

export ZEPH_CLUSTER=$PWD/lab/zeph.yaml
keyring=lab/zeph.client.admin.keyring
zeph lab up
zeph auth rotate client.admin >/dev/null
zeph status
zeph auth rotate client.admin --out elsewhere
eval "$(zeph status 2>&1 | sed -n 's/.*to restore it: //p')"
zeph status
for loss in 'zeph auth rotate client.admin --out elsewhere' "rm $keyring" "echo '[' >$keyring" 'zeph auth rm client.admin --yes --force'; do
	for next in 'zeph lab down' 'echo the lab keeps running'; do
		eval "$loss"
		$next
		says 'has been restored' zeph lab up
		test "$(zeph ls demo) $(stat -c %a $keyring)" = 'docs/scratch 600'
	done
done
mount --bind $keyring $keyring # it can be written, but not replaced
says 'could not store the new one' zeph auth rotate client.admin
says 'is unchanged' zeph auth rotate client.admin --out $keyring
umount $keyring
zeph status

zeph lab down --rm
unset ZEPH_CLUSTER
zeph rm -r demo/docs --yes
