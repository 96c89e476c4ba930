#!/bin/sh
# Delete the containers and volumes of the Compose cluster's spare host h4, so that it can join again with empty disks.
# The script deletes nothing unless the monitors confirm that the host's OSDs have been removed.
#
#   scripts/erase-h4.sh
set -eu
if [ $# -gt 0 ]; then
	echo "usage: $0, without arguments, after zeph host rm h4 --yes" >&2
	exit 2
fi

compose() {
	if docker compose version >/dev/null 2>&1; then
		docker compose --profile h4 "$@"
	else
		docker-compose --profile h4 "$@"
	fi
}

fail() {
	echo "h4's volumes were not deleted: $*" >&2
	exit 1
}

check_removed() {
	osds=$(docker exec "$client" zeph ceph osd ls) || fail "the monitors did not reply"
	if echo "$osds" | grep -qx -e 40 -e 41; then
		fail "its OSDs still belong to the cluster; first run: zeph host rm h4 --yes"
	fi
	# Monitors that were restored from a backup would not know the OSDs either, but would report an error.
	case $(docker exec "$client" zeph ceph health) in
	HEALTH_OK* | HEALTH_WARN*) ;;
	"") fail "the monitors did not reply" ;;
	*) fail "the cluster has an error, and may need them; see zeph health detail" ;;
	esac
}

[ -e docker-compose.yml ] || [ -n "${COMPOSE_FILE:-}" ] || cd "$(dirname "$0")/.."
client=$(compose ps -q client)
[ -n "$client" ] || fail "the cluster is not running; start it: docker compose up -d;" \
	"or delete all of it: docker compose --profile demo --profile h4 down -v"
project=$(docker inspect --format '{{index .Config.Labels "com.docker.compose.project"}}' "$client")
check_removed
compose rm --stop --force h4-osd-40 h4-osd-41
check_removed # in case they were just joining
for name in osd-40 osd-41; do
	volume=$(docker volume ls --quiet --filter "label=com.docker.compose.project=$project" \
		--filter "label=com.docker.compose.volume=$name")
	[ -z "$volume" ] || docker volume rm "$volume" >/dev/null
done
echo "h4's volumes are deleted; to let it join again: docker compose --profile h4 up -d"
