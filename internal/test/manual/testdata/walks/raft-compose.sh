# The Raft exercises on the Compose cluster, with the page's replacement for each command of the lab.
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

# instead_of COMMAND types the command that the page's table has for it.
instead_of() {
	local line
	line=$(grep -F "| \`$1\` |" "$CHECKOUT/docs/experiment/raft.md" | cut -d'`' -f4 | grep .)
	${line/LEADER/$old}
}
shows() { zeph mon raft | grep -E "$1"; }

await shows '^mon.. is the leader'
old=$(zeph mon raft | sed -n 's/^mon\.\(.\) is the leader.*/\1/p' | grep .)
block docs/experiment/raft.md 'zeph osd out 3'
printed 'osd.3 out'
instead_of 'zeph lab mon pause LEADER'
await shows "^mon.[^$old] is the leader"
instead_of 'zeph lab mon resume LEADER'
await shows "^$old +follower"
instead_of 'zeph lab mon kill b c'
await shows '^a +candidate'
await says '"candidate"' curl -fsS http://127.0.0.1:9283/api/raft
instead_of 'zeph lab mon start b'
await shows '^mon.[ab] is the leader'
shows '^c +no reply'
instead_of 'zeph lab mon start c'
await shows '^c +follower'
