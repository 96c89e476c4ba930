# Each of the README's Compose steps, skipped, interrupted and repeated. It must either work, or name the cause and a
# command that leads back, which the walk takes from the output and runs.
# needs: dockerd:docker.io $ZEPH_TEST_COMPOSE
# limit: 45m
. "$TESTDATA/containers.sh"
clone
local_binaries
ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
export PATH=~/bin:/usr/sbin:/usr/bin:/sbin:/bin XDG_CACHE_HOME=~/.cache DOCKER_BUILDKIT=0 ZEPH_BUILD_TARGET=local

# lines NAME... reads one line into each variable, and fails if the README has gained a step.
lines() { for name; do read -r "$name"; done && fails read -r; }
lines up define <<<"$(text README.md 'scripts/up.sh')"
lines create put get status <<<"$(text README.md 'zeph put')"
lines trace <<<"$(text README.md 'zeph trace')"
lines kill <<<"$(text README.md 'kill-osd.sh')"
lines add wait <<<"$(text README.md 'host wait')"
lines drain stop remove erase <<<"$(text README.md 'host drain')"
lines down <<<"$(text README.md 'down -v')"

# step LINE types a line.
step() {
	local code=0
	printf '\n[%d s] %s\n' $SECONDS "$1" >&8
	eval "$1" >"$OUTPUT" 2>&1 || code=$?
	tail -n 6 "$OUTPUT" >&8
	return $code
}
twice() { step "$1" && step "$1"; }

# rejected LINE CAUSE succeeds if the line fails, and names the cause.
rejected() { fails step "$1" && printed "$2"; }

# advice WORDS prints the command that follows the words in the last output, and follow WORDS types it.
advice() { grep -aoP -m 1 "\Q$1\E: \K(&& \([^()]*\)|[^;()\"])+" "$OUTPUT" || echo false; }
follow() { step "$(advice "$1")"; }

# interrupted LINE CONDITION... presses Ctrl-C once the condition holds. A quick command may have finished by then.
interrupted() {
	printf '\n[%d s] %s, and Ctrl-C\n' $SECONDS "$1" >&8
	: >"$OUTPUT"
	set -m
	(trap : INT && eval "$1") >"$OUTPUT" 2>&1 &
	local job=$!
	set +m
	await "${@:2}"
	kill -INT -- -$job 2>/dev/null || true
	wait $job || true
	tail -n 3 "$OUTPUT" >&8
}

has() { await says "osd  $1 up, $1 in" zeph status && await zeph health --check; }
intact() { rm -rf ~/docs-copy && step "$get" && same docs ~/docs-copy; }

# reconnect SERVICE... follows the advice of each OSD that an interrupted "up" has left with only one network.
reconnect() {
	for service; do
		test "$(docker inspect -f '{{len .NetworkSettings.Networks}}' "zeph-$service-1")" = 1 || continue
		await says 'without its second network' docker compose logs "$service"
		step "docker compose logs $service"
		step "$(advice 'with its data' | sed -n "1s/SERVICE.*/$service/p")"
	done
}

# Starting.
rejected "$create" 'command not found'
twice "$define"
rejected "$create" 'does not exist'
printed "$up"
interrupted "$up" printed Built
rejected "$create" 'no cluster file'
start=$(advice 'under Docker Compose')
: >zeph.yaml # as a failed redirection leaves it
rejected "$create" 'is empty'
test "$(advice 'under Docker Compose')" = "$start"
interrupted "$up" printed Started
step "$start"
step "$up"
has 6

# Storing data.
rejected "$put" 'no such pool'
interrupted "$(advice 'create one' | sed s/NAME/demo/)" says demo zeph pool ls
step "$create" || printed exists
rejected "$get" 'has no object'
interrupted "$put" says docs zeph ls demo
twice "$put"
interrupted "$get" test -d ~/docs-copy
twice "$get"
same docs ~/docs-copy
twice "$trace"
cd /
twice "$status"
printed 'osd  6 up'
cd ~/zeph
await clean
interrupted "$kill" says Exited docker compose ps -a h1-osd-{0,1} h2-osd-{2,3} h3-osd-{4,5}
has 6
await clean
step "chaos_run $kill"

# Adding a host.
interrupted "$wait" printed waiting
rejected "$wait" h4
start=$(advice 'start it')
interrupted "$start" printed Created
twice "$add"
reconnect h4-osd-{40,41}
twice "$wait"
has 8
docker stop zeph-h4-osd-41-1 # the interruption does not always have that effect
docker network disconnect zeph_cluster zeph-h4-osd-41-1
step "$add"
reconnect h4-osd-41
has 8
await clean

# Removing it, without "stop" and "host rm" at first.
interrupted "$drain" printed draining
twice "$drain"
rejected "$erase" 'still belong to the cluster'
rejected "$(advice 'first run')" 'while its OSDs are running'
interrupted "$(advice 'repeat the command')" printed Stopping
twice "$stop"
interrupted "$remove" fails says osd.40 zeph osd tree
step "$remove" || printed 'already been removed'
rejected "$remove" 'already been removed'

# Adding it again without erasing it.
step "$add"
await says 'was removed from the cluster with zeph host rm' docker compose logs h4-osd-40
await says Restarting docker compose ps h4-osd-40
rejected "$wait" 'h4 was removed'
follow 'empty disks'
step "$wait"
has 8

# Removing it without draining it.
step "$stop"
step "$remove"
interrupted "$erase" printed Remov
twice "(cd / && ~/zeph/$erase)"
has 6
intact

# Without -v, the cluster comes back, and serves even before h4 does.
step "$add"
has 8
step "${down/ -v/}"
step "$up"
await intact
step "$add"
has 8
intact

# Without the profile h4, its containers keep the old cluster's bootstrap key.
step "${down/ --profile h4/}" || true
rejected "$up" setup
follow 'if its setup failed'
printed 'left from an earlier cluster'
follow 'under Docker Compose'
step "$up"
step "$add"
has 8

# Without any profile, the new cluster has the old keys, the old relay, and a host h4 that it does not know.
step 'docker compose down -v' || true
step "$up"
await says 'osd  6 up' zeph status
step "$add"
rejected "$wait" 'earlier cluster'
follow 'empty ones'
has 8

# An old zeph.yaml is left if the last step is interrupted, and the next start too.
cp zeph.yaml ~/old.yaml
interrupted "$down" fails says h4-osd-40 docker ps -a
twice "$down"
test -z "$(docker ps -aq)$(docker volume ls -q)"
step "$up"
mv ~/old.yaml zeph.yaml
rejected "$create" 'zeph relay config'
follow 'under Docker Compose'
step "$create"
step "$put"
intact
