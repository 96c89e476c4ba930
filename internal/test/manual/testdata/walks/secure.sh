# Authentication on a lab. A local identity provider issues the tokens that come from Okta and AWS on the page.
# needs: curl:curl
go build -C test/idp -o ~/idp .
installed
./idp >issuers 2>idp.log &
await grep aws issuers
read -r _ okta _ _ aws _ <<<"$(xargs <issuers)"
lab=~/.local/state/zeph/lab
as_app() { zeph --name client.app --keyring "${keyring:-zeph.client.app.keyring}" "$@"; }

block docs/operate/secure.md 'zeph lab up'
printed client.admin
store demo

mkdir real && cd real
block docs/operate/secure.md 'zeph-mon new-cluster'
says 10.0.0.3 cat zeph.yaml
test "$(stat -c %a zeph.{mon,client.bootstrap-osd,client.admin}.keyring | xargs)" = '600 600 600'
cd

block docs/operate/secure.md 'zeph pool create app'
printed client.app
test "$(zeph cat app/greeting)" = hello
fails as_app cat demo/samples/1

block docs/operate/secure.md 'zeph auth caps'
printed 'allow r pool=demo'
await as_app stat demo/samples/1
fails as_app rm demo/samples/1

cp zeph.client.app.keyring old.keyring
block docs/operate/secure.md 'zeph auth rotate'
fails cmp -s old.keyring zeph.client.app.keyring
keyring=old.keyring fails as_app whoami
fails as_app whoami

block docs/operate/secure.md 'auth get client.admin' /var/lib/zeph "$lab"
says client.admin zeph --keyring zeph.client.admin.keyring whoami

block docs/operate/secure.md 'zeph auth trust client.app-writer' https://example.okta.com/oauth2/default "$okta"
fails zeph --name client.app-writer ls app
confirm() { # what Alice does in her browser
	await printed 'and confirm the code'
	curl -fsS -d user=alice -d "user_code=$(sed -n 's/.* and confirm the code //p' "$OUTPUT")" "${okta%/oauth2/*}/activate"
}
confirm >/dev/null &
block docs/operate/secure.md 'zeph logout'
printed greeting
fails zeph --name client.app-writer ls app

aws() { curl -fsS "$aws/token?role=backup&audience=zeph"; }
block docs/operate/secure.md 'aws sts' https://ID.tokens.sts.global.api.aws "$aws"
ZEPH_NAME=client.backup stored demo
fails zeph --name client.backup rm app/greeting

block docs/operate/secure.md 'zeph pool create s3'
block docs/operate/secure.md 'get-or-create client.photos'
zeph-s3 run --name client.s3 --keyring zeph.client.s3.keyring >gateway.log 2>&1 &
zeph-s3 check --wait 3m
echo long-secret | zeph-s3 key add client.photos --existing photos
s3() { curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u photos:long-secret -H x-amz-content-sha256:UNSIGNED-PAYLOAD "${@:2}" "http://127.0.0.1:9000/$1"; }
await s3 photos -X PUT
s3 photos/a -T "$(samples)/300000"
s3 photos/a | cmp - "$(samples)/300000"
says 403 s3 other -X PUT
kill $!

block docs/operate/secure.md 'zeph audit head' /var/lib/zeph "$lab"
printed client.app
stored demo
zeph lab down --rm

# A cluster without keys gets them.
mkdir ~/old && cd ~/old
zeph-mon new-cluster --auth none --cluster zeph.yaml a=127.0.0.1
declare -A pids
start() { # start NAME COMMAND... also stops the daemon's previous process
	if [ -n "${pids[$1]}" ]; then kill "${pids[$1]}" && wait "${pids[$1]}"; fi
	"${@:2}" --mkfs --data "$1" --cluster zeph.yaml >"$1.log" 2>&1 &
	pids[$1]=$!
	await grep ^ready "$1.log"
}
monitor() { start mon.a zeph-mon run --name a; }
osds() { for id in 0 1 2; do start osd.$id zeph-osd run --id $id --capacity 1G --crush-location host=h$id && await clean; done; }
monitor
for id in 0 1 2; do start osd.$id zeph-osd run --id $id --capacity 1G --crush-location host=h$id; done
zeph pool create demo --pg-num 8
store demo

block docs/operate/secure.md 'zeph-mon new-keys'
cp -p keys/zeph.mon.keyring . && monitor
cp -p keys/zeph.client.bootstrap-osd.keyring . && osds
cp -p keys/zeph.client.admin.keyring .
monitor # forgets the anonymous clients, as it would after an hour
await clean
block docs/operate/secure.md 'auth_service_required'
stored demo
rm zeph.client.admin.keyring
fails zeph ls demo
