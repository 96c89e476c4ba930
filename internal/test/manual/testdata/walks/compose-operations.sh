# Operating a Compose cluster: version 1.29 with both builders, and beside it a current version.
# needs: dockerd:docker.io docker-compose:docker-compose socat:socat script:bsdutils prometheus:prometheus curl:curl
# needs: $ZEPH_TEST_COMPOSE
# limit: 45m
. "$TESTDATA/containers.sh"
installed
clone
import_golang
programs prometheus | import "$(grep -o 'prom/prometheus:[^}]*' docker-compose.yml)" \
	'CMD ["/usr/bin/prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]'
export DOCKER_BUILDKIT=0

# runs OSDS succeeds if the cluster is clean, has that many OSDs, and runs the checked-out version on every daemon.
runs() {
	clean && says "osd  $1 up, $1 in" zeph status && says 'mon  3 of 3' zeph status &&
		test "$(zeph versions | awk 'NR > 1 { print $2 }' | sort -u)" = "$(scripts/image-version.sh)"
}

# outside PORT runs zeph, a Go program and Python in a network namespace that can reach only this port, as on a Mac.
mkdir "$CHECKOUT/reader"
text docs/use/go.md 'client.Open(ctx)' >"$CHECKOUT/reader/main.go"
go -C "$CHECKOUT" build -buildvcs=false -o ~/bin/go-client ./reader
text docs/use/python.md 'pool.put("notes/hello"' >~/python-client.py
outside() {
	socat "UNIX-LISTEN:$HOME/$1,fork,backlog=128" "TCP:127.0.0.1:$1" &
	await test -S ~/"$1"
	unshare --net --pid --fork bash -c '. "$TESTDATA/reader.sh"
		ip link set lo up
		socat "TCP-LISTEN:$0,bind=127.0.0.1,fork,backlog=128" "UNIX-CONNECT:$HOME/$0" &
		store demo
		stored demo
		says "notes/hello 6" go-client
		zeph rm demo/notes/hello
		PYTHONPATH=python says "Hello!" /usr/bin/python3 ~/python-client.py
		says "Hello!" zeph cat demo/notes/hello' "$1"
}

cp "$(samples)/9000000" ~/file
ctrl_c 'docker compose logs -f client' 'grep -aE "client_1 +\|.*pool" "$OUTPUT"' 1
before 'docker compose --profile metrics --profile s3 down' '
	await says "\"health\":\"up\"" curl -fsS 127.0.0.1:9090/api/v1/targets
	await says "<html" curl -fsS 127.0.0.1:9283
	await curl -fsS 127.0.0.1:9000/minio/health/ready
	key=$(awk "/^(access|secret) key/ { print \$3 }" "$OUTPUT" | tr -d "\r" | paste -sd:)
	says ListAllMyBuckets curl -sS --aws-sigv4 aws:amz:us-east-1:s3 -u "$key" \
		-H "x-amz-content-sha256: UNSIGNED-PAYLOAD" 127.0.0.1:9000
	for service in client serve s3; do docker compose exec -T $service zeph get demo/a /tmp/a; done
	docker cp "$(docker compose ps -q client):/tmp/a" ~/from-tmp'
block docs/operate/compose.md 'docker compose logs -f client' FILE ~/file COPY ~/copy
cmp ~/file ~/copy
cmp ~/file ~/from-tmp

printf 'COMPOSE_PROFILES=relay\n' >.env
block docs/operate/compose.md 'relay config --with-key'
await runs 6
says 'client.admin' zeph whoami
zeph cat demo/a | cmp - ~/file
zeph put demo/readme README.md

mkdir -p /etc/cron.d
block docs/operate/backup.md 'docker compose run'
(cd / && eval "$(sed -n 's/^30 4 \* \* \* root //p' /etc/cron.d/zeph-backup)") # cron does not start in the checkout
says verified zeph backup verify /var/backups/zeph

# Without -T, a terminal shows text, and a redirection fails.
says "$(tail -n 1 README.md)" script -qec 'stty rows 24 cols 80; docker-compose exec client zeph get demo/readme -' /dev/null
for command in 'get demo/a -' 'get demo/readme -' 'pool export demo -'; do
	fails docker compose exec client zeph $command >~/copy
	grep 'exec -T' ~/copy
done
fails docker compose exec client zeph put demo/b - <~/file
docker compose stop h1-osd-0
fails docker compose run --rm --no-deps h1-osd-0 zeph-osd export-maps >~/copy
docker compose run --rm -T --no-deps h1-osd-0 zeph-osd export-maps >~/osd.0.maps # as in recover.md
docker compose start h1-osd-0
test -s ~/osd.0.maps

echo ZEPH_EXTRA=2 >>.env
docker compose up -d
await runs 8
outside 7180

# The spare host joins beside the extra OSDs, twice. A plain "up" changes nothing, either way.
for _ in first second; do
	block docs/start/compose.md 'host wait'
	docker compose up -d
	await runs 10
	docker compose rm -sf h4-osd-41
	await says 'docker compose up -d --no-deps --no-recreate h4-osd-41' zeph health detail
	docker compose up -d --no-deps --no-recreate h4-osd-41
	await runs 10
	block docs/start/compose.md 'host drain'
	docker compose up -d
	fails says h4 docker ps
	await runs 8
done

for id in $(docker compose ps -q osd-extra); do
	if docker logs "$id" 2>&1 | grep -q 'ready osd.6'; then container=$id; fi
done
block docs/operate/compose.md 'zeph osd purge 6' CONTAINER "$container"
printed osd-extra_ 'ready osd.6'

# The upgrade replaces the remaining extra container, which must take over osd.7 instead of the purged osd.6.
old=$(scripts/image-version.sh)
git -C ~/upstream commit -q --allow-empty -m 'the next version'
DOCKER_BUILDKIT=1 block docs/operate/upgrade.md 'git pull'
printed 'exporting to image'
test "$(scripts/image-version.sh)" != "$old"
await runs 7
says osd.7 docker exec "$(docker compose ps -q osd-extra)" zeph-osd check
says "$(git rev-parse --short=12 HEAD)" docker compose exec -T relay zeph version
stored demo

docker compose rm -sf mon-a mon-b
docker volume rm zeph_mon-a zeph_mon-b
block docs/operate/compose.md 'zeph-mon recover'
await runs 7
stored demo

# A second project, with the current Compose.
git clone -q ~/upstream ~/second
cd ~/second
cat >.env <<END
COMPOSE_PROFILES=relay
ZEPH_EXTRA=1
ZEPH_RELAY_PORT=7181
ZEPH_PUBLIC_NETWORK=10.78.1.0/24
ZEPH_CLUSTER_NETWORK=10.78.2.0/24
END
ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
docker image rm -f zeph:latest
block docs/operate/compose.md 'relay config --with-key'
fails grep -iE 'pull(ing|ed)' "$OUTPUT"
zeph pool create demo --pg-num 8
await runs 7
outside 7181
docker compose exec -T relay zeph relay config >~/keyless.yaml
says 'demands a key' zeph --cluster ~/keyless.yaml status
git -C ~/upstream commit -q --allow-empty -m 'the third version'
block docs/operate/upgrade.md 'git pull'
await runs 7
stored demo
cd ~/zeph
zeph cat demo/a | cmp - ~/file
