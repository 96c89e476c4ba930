# What outlives a reset that forgets a profile (operate/compose.md), as plain processes: the cluster file, the keys,
# the relay, the web UI, the gateway, and a Python program.
# needs: curl:curl
installed
zeph-mon new-cluster --keys --cluster inside.yaml a=127.0.0.1
zeph --cluster inside.yaml relay config 127.0.0.1:7180 >zeph.yaml
inside() { zeph --cluster inside.yaml "$@"; }

# up POOL... starts a new cluster. Its OSD has the same ports every time, as it would in a container.
up() {
	zeph-mon run --mkfs --cluster inside.yaml --name a --data data/mon --deployment compose 2>>daemons.log &
	daemons=($!)
	zeph-osd run --mkfs --cluster inside.yaml --id 0 --data data/osd --capacity 1G --crush-location host=h1 \
		--listen public.data=tcp://127.0.0.1:7200 2>>daemons.log &
	daemons+=($!)
	await says '1 up' inside status
	for pool; do inside pool create "$pool" --size 1 --pg-num 1 --yes; done
}
s3() {
	curl -sS -w '%{http_code}' --aws-sigv4 aws:amz:us-east-1:s3 -u admin:password \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"
}
frame() { curl -fsS -H "Zeph-Token: $(inside serve link | sed 's/.*#token=//')" 127.0.0.1:9283/api/frame; }

up s3 old
zeph --cluster inside.yaml relay &
zeph --cluster inside.yaml serve &
ZEPH_S3_ACCESS_KEY=admin ZEPH_S3_SECRET_KEY=password zeph-s3 run --cluster inside.yaml --buckets photos 2>s3.log &
zeph-s3 check --wait 3m
echo one | zeph put old/a -
says 200 s3 -X PUT -d one 127.0.0.1:9000/photos/a
await says 'pool old was created' frame
mkfifo reset
PYTHONPATH=$CHECKOUT/python /usr/bin/python3 -c '
import zeph
pool = zeph.connect("inside.yaml").pool("old")
pool.put("python", b"one")
open("reset").read()
try:
    pool.put("python", b"two")
except zeph.NewCluster:
    pass
else:
    raise SystemExit("the put succeeded")' &
python=$!
exec 7>reset

kill -KILL "${daemons[@]}"
wait "${daemons[@]}" || true
rm -r data
up demo other 7>&-
exec 7>&-
wait $python
says 'restart the gateway' s3 -X PUT -d two 127.0.0.1:9000/photos/b
says 503 s3 127.0.0.1:9000/photos
says 'restart the gateway' zeph-s3 check
echo two | zeph put demo/a -
await says 'pool other was created' frame
test "$(zeph ls demo)" = a
test -z "$(zeph ls other)"

# The advice for an OSD that is down has Compose's command.
kill "${daemons[1]}"
await says 'docker compose up -d --no-deps --no-recreate h1-osd-0' zeph health detail
