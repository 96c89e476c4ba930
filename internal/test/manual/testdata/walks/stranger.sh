# Each kind of cluster is started with its defaults, and a second user tries its ports and files.
# needs: dockerd:docker.io curl:curl ss:iproute2 ps:procps $ZEPH_TEST_COMPOSE
. "$TESTDATA/containers.sh"
. "$TESTDATA/stranger.sh"
ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
mkdir -p /srv/owner/compose
cp -r --parents Dockerfile docker-compose.yml deploy/data scripts/up.sh /srv/owner/compose
go build -buildvcs=false -o "$WALK/demo" ./scripts/demo
installed
cd /srv/owner
export XDG_STATE_HOME=/srv/owner/state TMPDIR=/srv/owner/tmp

echo 'The stranger does get into a cluster that opts out, and finds a file that everybody can read.'
ZEPH_AUTH=none zeph lab up --mons 1 --osds 1 --no-pool --no-page
plant
cp /srv/stranger/secrets mistake
findings | tee found
grep 'executes .*flag set' found
grep "'known'" found
grep 'mistake: shows name-of-the-payroll' found
rm mistake found
zeph lab down --rm

echo 'A lab'
zeph lab up >lab.log
plant
# The owner's upload through the web UI puts the name into its log.
link=$(zeph serve link)
curl -fsS -H "Origin: ${link%/#*}" -H "Zeph-Token: ${link#*=}" -d content-of-the-payroll$'\n' \
	"${link%#*}api/objects/put?pool=private&object=name-of-the-payroll"
is_private web
zeph lab down --rm

echo 'zeph s3'
ZEPH_S3_BUCKETS=demo zeph s3 >s3.log 2>&1 &
zeph-s3 check --wait 3m
await grep '^ready' s3.log
plant
secret=$(sed -n 's/^aws_secret_access_key = //p' state/zeph/lab/s3/credentials)
echo "$secret" | grep . >>/srv/stranger/secrets
for key in known name-of-the-payroll; do
	curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X PUT -d content-of-the-payroll \
		--user "$(sed -n 's/^aws_access_key_id = //p' state/zeph/lab/s3/credentials):$secret" "http://127.0.0.1:9000/demo/$key"
done
is_private web
kill $! && wait $!
zeph lab down --rm

echo 'Daemons that are started by hand'
mkdir by-hand
cd by-hand
block docs/start/by-hand.md 'new-cluster'
await printed 'ready mon.a' 'ready osd.0' 'ready osd.1' 'ready osd.2'
plant
is_private
kill $(jobs -p) && wait
cd ..

# while_paused COMMAND... tries the cluster of a command that starts its own, and then interrupts the command.
while_paused() {
	local job
	set -m # otherwise a background job ignores Ctrl-C
	"$@" >paused.log 2>&1 &
	job=$!
	set +m
	await eval 'export ZEPH_CLUSTER=$(find tmp state -name zeph.yaml -newer started) && zeph pool ls -o json | grep pg_num'
	kill -STOP $job
	plant
	is_private
	kill -INT $job && kill -CONT $job
	wait $job || true
	unset ZEPH_CLUSTER
}
echo 'steps: [{at: 5m, do: kill, on: osd.0}]' >long.yaml
echo 'seconds: 600' >>long.yaml
for command in "$WALK/demo -size 1G $CHECKOUT/internal" 'zeph chaos run long.yaml' 'zeph experiment long.yaml --target lab --out state/study'; do
	echo "$command"
	touch started
	while_paused $command
done

echo 'Compose'
cd compose
local_binaries
echo 'from an earlier cluster' >zeph.yaml
DOCKER_BUILDKIT=0 ZEPH_BUILD_TARGET=local eval "$(text README.md 'scripts/up.sh' | head -n 1)"
await says 'osd  6 up, 6 in' zeph status
plant
await curl -fsS http://127.0.0.1:9283/readyz
is_private web
docker compose logs >compose.log
fails grep -Ff /srv/stranger/secrets compose.log
test "$(docker compose exec -T serve zeph serve link)" = "$(zeph serve link)"
docker compose exec -T relay zeph relay config >keyless.yaml
says "$(text docs/operate/compose.md 'relay config --with-key' | grep 'relay config')" zeph --cluster keyless.yaml cat private/known
