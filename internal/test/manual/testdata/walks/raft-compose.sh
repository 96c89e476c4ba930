# The Raft exercises on the Compose cluster, where the page's commands for faults are the same as on a lab.
# needs: dockerd:docker.io curl:curl $ZEPH_TEST_COMPOSE
. "$TESTDATA/containers.sh"
ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
mkdir -p ~/zeph/{deploy,dist/image}
cp Dockerfile docker-compose.yml ~/zeph
cp -r deploy/data ~/zeph/deploy
CGO_ENABLED=0 go build -buildvcs=false -o ~/zeph/dist/image/ ./cmd/zeph{,-mon,-osd}
touch ~/zeph/dist/ca-certificates.crt
installed
cd ~/zeph
DOCKER_BUILDKIT=0 ZEPH_BUILD_TARGET=local docker compose --profile demo up -d --build
rm -f zeph.yaml && (umask 077 && docker compose exec -T relay zeph relay config --with-key >zeph.yaml)
await says 'osd  6 up, 6 in' zeph status

shows() { zeph mon raft | grep -E "$1"; }

await shows '^mon.. is the leader'
block docs/experiment/raft.md 'zeph osd out 3'
printed 'osd.3 out'
zeph chaos pause leader
old=$(zeph chaos faults | sed -n 's/^mon\.\(.\) paused.*/\1/p' | grep .)
await shows "^mon.[^$old] is the leader"
zeph chaos heal leader
await shows "^$old +follower"
zeph chaos kill mon.b mon.c
await says 'mon.b killed' zeph --timeout 1s status
await shows '^a +candidate'
await says '"candidate"' curl -fsS http://127.0.0.1:9283/api/raft
zeph chaos heal mon.b
await shows '^mon.[ab] is the leader'
shows '^c +no reply'
zeph chaos heal mon.c
await shows '^c +follower'
