# Several clones called "zeph" share one Docker engine, under a strict umask. One is copied and moved, and loses its key.
# needs: dockerd:docker.io docker-compose:docker-compose prometheus:prometheus curl:curl $ZEPH_TEST_COMPOSE
# limit: 30m
. "$TESTDATA/containers.sh"
umask 027
clone
local_binaries
programs prometheus | import bare-prometheus
mkdir ~/stand-in && touch ~/stand-in/.keep
export PATH=~/bin:/usr/sbin:/usr/bin:/sbin:/bin XDG_CACHE_HOME=~/.cache DOCKER_BUILDKIT=0 ZEPH_BUILD_TARGET=local
docker build -q -t "$(grep -o 'prom/prometheus:[^}]*' docker-compose.yml)" -f - ~/stand-in <<'END'
FROM bare-prometheus
COPY --chown=65534:65534 . /prometheus
USER 65534
CMD ["/usr/bin/prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]
END
mkdir ~/ada ~/bob ~/eve
cp -a ~/zeph ~/bob/
mv ~/zeph ~/ada/
zeph() { scripts/zeph.sh "$@"; }
started() { docker ps -q --filter label=com.docker.compose.project=zeph | xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'; }
intact() { test "$(zeph cat demo/thesis)" = ada; }

echo "Docker's own error is shown"
cd ~/ada/zeph
DOCKER_HOST=unix://$HOME/no-engine says no-engine zeph status
DOCKER_HOST=unix://$HOME/no-engine says no-engine scripts/up.sh

echo 'The first clone has the default name, with Compose 1.29'
scripts/up.sh
test ! -e .env
test "$(stat -c %a zeph.yaml)" = 600
await says 'osd  6 up, 6 in' zeph status
zeph pool create demo --pg-num 8
echo ada | zeph put demo/thesis -
before=$(started) image=$(docker image ls -q zeph:latest)

echo 'The second clone gets its own, with the current Compose'
ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
cd ~/bob/zeph
touch dist/image/changed
echo COMPOSE_PROFILES=metrics >.env
scripts/up.sh
. ./.env
await says 'osd  6 up, 6 in' zeph status
fails says demo zeph pool ls
link=$(zeph serve link)
test "$(docker compose exec -T serve zeph serve link)" = "$link"
await says '"owner":true' curl -fsS -H "Zeph-Token: ${link#*=}" "${link%#*}about.json"
await says '"health":"up"' curl -fsS "127.0.0.1:$ZEPH_PROMETHEUS_PORT/api/v1/targets"
docker compose --profile demo --profile metrics down -v
cd ~/ada/zeph
test "$(started) $(docker image ls -q zeph:latest)" = "$before $image"
intact

echo 'A copy is not taken for the original, even while that has no containers'
docker compose --profile demo down
cp -a ~/ada/zeph ~/eve/
cd ~/eve/zeph
says 'scripts/up.sh --separate' scripts/up.sh
says 'has no cluster' scripts/up.sh --restore-key
test -z "$(docker ps -aq)"

echo 'A clone that was moved and renamed continues'
mv ~/ada/zeph ~/ada/project
cd ~/ada/project
says 'scripts/up.sh --adopt' scripts/up.sh
block docs/operate/compose.md 'up.sh --adopt'
scripts/up.sh
await intact

echo "The administrator's key is rotated, and then lost"
fails docker compose exec -T client zeph auth rotate client.admin
zeph auth rotate client.admin
intact
rm zeph.yaml
says 'up.sh --restore-key' docker compose exec -T client zeph status
block docs/operate/compose.md 'up.sh --restore-key'
await intact
await says client.admin docker compose exec -T client zeph whoami
link=$(zeph serve link)
await says 'pool demo was created' curl -fsS -H "Zeph-Token: ${link#*=}" 127.0.0.1:9283/api/frame
zeph auth rotate client.admin --out /dev/null
scripts/up.sh
await intact
