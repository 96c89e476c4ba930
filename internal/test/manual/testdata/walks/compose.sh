# The Compose page and the README, from a fresh clone, with a current Compose and with neither Go nor zeph installed.
# needs: dockerd:docker.io curl:curl $ZEPH_TEST_COMPOSE
# limit: 45m
. "$TESTDATA/containers.sh"
clone
import_golang
ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
ln -s /bin/false ~/bin/go
export PATH=~/bin:/usr/sbin:/usr/bin:/sbin:/bin XDG_CACHE_HOME=~/.cache DOCKER_BUILDKIT=0
fails command -v zeph

# The README has the same blocks as the page, so they run only once.
start=$(text docs/start/compose.md 'scripts/up.sh')
test "$(text README.md 'scripts/up.sh')" = "$start"
test "$(text README.md 'zeph put')" = "$(text docs/start/compose.md 'zeph put')"
test "$(text README.md 'kill-osd.sh')" = "$(text docs/start/compose.md 'kill-osd.sh')"
test "$(text README.md 'host wait')" = "$(text docs/start/compose.md 'host wait')"
test "$(text README.md 'host drain')" = "$(text docs/start/compose.md 'host drain')"
test "$(text README.md 'down -v')" = "$(text docs/start/compose.md 'down -v')"

block docs/start/compose.md 'scripts/up.sh'
printed 'FROM golang'
before 'zeph status' 'await says "osd  6 up, 6 in" zeph status && await clean'
block docs/start/compose.md 'zeph put'
printed 'copying zeph from the image' 'osd  6 up, 6 in' active+clean
same docs ~/docs-copy
web_ui=$(grep -o -m 1 'http://[^ >]*' docs/start/compose.md)
await says '<html' curl -fsS "$web_ui"
link=$(zeph serve link)
await says 'pool demo was created' curl -fsS -H "Zeph-Token: ${link#*=}" "$web_ui/api/frame"
course_runs "$web_ui"
block README.md 'zeph trace'
printed sub-write
# Only the leader gets beacons.
tap_leader() { timeout 5 scripts/zeph.sh tap "$(zeph status | grep -oP -m 1 'leader \Kmon\.[a-c]')"; }
await says 'beacon' tap_leader
docker compose exec -T relay zeph relay config >~/keyless.yaml
says 'relay config --with-key' zeph --cluster ~/keyless.yaml tap mon.a
block docs/start/compose.md 'kill-osd.sh' scripts/ 'chaos_run scripts/'
reported same "$(find docs -type f | wc -l)"
before 'zeph status' 'await says "osd  4 of 6 up" zeph status'
block README.md 'zeph chaos cut'
printed 'osd.0, osd.1 partitioned' 'Host h1 is partitioned' 'to end it: zeph chaos heal'
store demo
await says 'osd.0' docker compose logs client
block README.md 'zeph chaos heal'
printed 'healed: osd.0, osd.1'
says 'on the host' docker compose exec -T client zeph chaos kill osd.3
zeph chaos kill osd.3
await says 'osd.3 killed' zeph health detail
await says 'osd.3 killed' curl -fsS http://127.0.0.1:9283/api/frame
says 'healed: osd.3 killed' zeph chaos heal
await says '): osd.3 killed' zeph log --last 1000
await clean
stored demo
zeph rm -r demo/samples/ --yes
block docs/start/compose.md 'host wait'
printed 'the least possible was' 'h4 has joined' 'no OSD has more than its share'
test "$(zeph osd df -o json | grep -cE '"pgs": 1[123]\b')" = 8
await says 'osd  8 up, 8 in' zeph status
says 'still belong to the cluster' scripts/erase-h4.sh
block docs/start/compose.md 'host drain'
printed 'the least possible was' 'h4 is removed'
fails says h4 zeph osd tree
fails says osd-40 docker volume ls
zeph get -r demo/docs/ ~/docs-after
same docs ~/docs-after
block docs/start/compose.md 'down -v'
test -z "$(docker ps -aq)$(git status --porcelain --ignored)"
says 'Lose an OSD' zeph learn # the README's next section
