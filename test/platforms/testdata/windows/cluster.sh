# The commands that inspect and change a cluster, which requires authentication.
lab --auth cephx
prints client.admin whoami
zeph auth get-or-create client.alice --no-key mon 'allow r' --out zeph.client.alice.keyring
zeph auth trust client.alice $TRUSTED
printf '%s\r\n' "$TOKEN" >token
zeph login client.alice --token token
prints alice@example.com --name client.alice whoami
zeph logout client.alice

prints '3 up' status
agrees osd tree
for line in 'health detail' df top 'osd df' 'pool ls' 'pg ls' 'mon ls' 'mon raft' log 'map log' versions features \
	'heartbeat matrix' 'ceph osd tree' 'balancer optimize' durability 'flag set noout' 'flag unset noout' \
	'config set osd osd_max_backfills 2' 'crush rule create-replicated by-osd --type osd' \
	'pool set demo pg_num 8 --dry-run' 'host maintenance enter h1' 'host maintenance exit h1' 'audit ls' 'audit head'; do
	zeph $line >/dev/null
done
zeph whatif 'osd out 2'
zeph crush dump --to text --out map.txt
sed -i 's/$/\r/' map.txt
zeph crush set map.txt --dry-run
zeph mon refresh
zeph mon backup monitors.json
test -s monitors.json
zeph audit verify lab/mon.a/audit/*.jsonl

zeph auth get-or-create client.app mon 'allow r' osd 'allow rw pool=demo' --out '.\app.keyring'
zeph auth rotate client.app --out app.keyring
prints client.app --name client.app --keyring "$(windows "$PWD/app.keyring")" whoami
zeph auth rm client.app --yes

serving status --watch
await grep '3 up' served
stop
serving tap osd.0
await eval 'native put demo/tapped map.txt && grep tapped served'
stop

# Windows PowerShell saves redirected output as UTF-16.
serving relay --listen 127.0.0.1:0
await grep -E '127.0.0.1:[0-9]+' served
zeph relay config --with-key "$(grep -oE '127.0.0.1:[0-9]+' served | head -n 1)" >relayed.yaml
sed 's/$/\r/' relayed.yaml | iconv -t UTF-16 >outside.yaml
zeph --cluster outside.yaml put demo/relayed map.txt
stop

# On a console, a risky command asks before it acts.
{ await grep -a Continue console && printf 'y\r' && await says '1 in' native status; } |
	script -qfec '"$ZEPH_TEST_WINE" "$BIN/zeph.exe" osd out 1 2' console
says '1 in' native status
