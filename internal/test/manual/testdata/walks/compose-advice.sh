# Containers are removed, stopped and disconnected with plain Docker. Health's advice must bring each one back without
# touching any other, with both versions of Compose, and although --scale has added OSDs.
# needs: dockerd:docker.io docker-compose:docker-compose $ZEPH_TEST_COMPOSE
# limit: 30m
. "$TESTDATA/containers.sh"
installed
clone
local_binaries
export DOCKER_BUILDKIT=0 ZEPH_BUILD_TARGET=local COMPOSE_PROFILES=relay

whole() { says 'osd  8 up' zeph status && says 'mon  3 of 3' zeph status; }

# others NAME lists every container whose name does not match this pattern, with its state and the time of its last start.
others() {
	docker ps -aq | xargs docker inspect -f '{{.Name}} {{.Id}} {{.State.Status}} {{.State.StartedAt}}' |
		grep -vE "^($1) " | sort
}

# advised SERVICE prints the command that health gives for the service, of the kind that matches $remedy.
advised() { zeph health detail | grep -oE "docker compose [a-z -]*($remedy) $1" | sort -u | grep .; }

# survives SERVICE COMMAND... applies the command to one of the service's containers, and follows the advice.
survives() {
	local name touched untouched
	name=$(docker inspect -f '{{.Name}}' "$(docker compose ps -q "$1" | sed -n 1p)")
	touched=$name
	# A current Compose's "start" also reruns the setup, which keeps the files that it finds. No flag prevents that.
	test "$1 $version" != 'osd-extra current' || touched+='|/zeph-setup-1'
	untouched=$(others "$touched")
	"${@:2}" "${name#/}"
	await advised "$1"
	eval "$(advised "$1")"
	await whole
	diff <(echo "$untouched") <(others "$touched")
}

reconnect_and_stop() {
	docker network disconnect zeph_public "$1"
	docker network connect zeph_public "$1"
	docker stop "$1"
}

for version in 1.29 current; do
	test $version = 1.29 || ln -s "$ZEPH_TEST_COMPOSE" "$PLUGIN"
	docker compose up -d --build --scale osd-extra=2
	rm -f zeph.yaml && (umask 077 && docker compose exec -T relay zeph relay config --with-key >zeph.yaml)
	await whole
	remedy='--no-recreate|start'
	survives h2-osd-2 docker rm -f
	survives h1-osd-0 docker stop
	survives mon-c docker rm -f
	survives mon-b reconnect_and_stop
	survives osd-extra docker stop
	remedy=--force-recreate
	survives h2-osd-3 docker network disconnect zeph_cluster
	survives h3-osd-4 docker network disconnect zeph_public
	survives mon-c docker network disconnect zeph_public
	docker compose down -v
done
