#!/bin/sh
# Build and start this clone's Compose cluster, and write zeph.yaml, with which clients on the host connect. If another
# clone uses the same Docker engine, this one first gets its own project name, image tag, subnets and ports in .env.
#
#   scripts/up.sh                   start the cluster, or bring it up to date
#   scripts/up.sh --adopt PROJECT   continue with the cluster of a clone that you have moved or renamed
#   scripts/up.sh --separate        start a cluster of its own in a clone that you have copied
#   scripts/up.sh --restore-key     only hand out the administrator's current key, after a rotation or a loss
set -eu
unset CDPATH
script=$(cd "$(dirname "$0")" && pwd)/${0##*/}
cd "${script%/*}/.."
top=$(pwd -P)

PROJECT_LABEL=com.docker.compose.project
DIR_LABEL=com.docker.compose.project.working_dir
EXIT_DENIED=3 # zeph's exit code for a rejected key

fail() {
	printf '%s\n' "$@" >&2
	exit 1
}

compose() {
	if docker compose version >/dev/null 2>&1; then
		docker compose "$@"
	else
		docker-compose "$@"
	fi
}

# setting NAME prints a variable as Compose sees it: from the environment, or else from .env.
setting() {
	printenv "$1" && return
	[ -e .env ] || return 0
	sed -nE "s/^ *(export +)?$1 *= *[\"']?([^\"'[:space:]]*).*/\2/p" .env | tail -n 1
}

# give_back FILE makes a file that was written under sudo belong to the user.
give_back() {
	[ "$(id -u)" != 0 ] || [ -z "${SUDO_UID:-}" ] || chown "$SUDO_UID:${SUDO_GID:-}" "$1"
}

# save NAME=VALUE... appends to .env, where the last line for a name counts.
save() {
	[ ! -s .env ] || [ -z "$(tail -c 1 .env)" ] || echo >>.env
	printf '%s\n' "$@" >>.env
	give_back .env
}

# owner prints the directory that the project belongs to, "unknown" if that was not recorded, or nothing if there is no
# such project. Volumes outlive containers, so claim records the directory on one of them.
owner() {
	containers=$(docker ps --all --filter "label=$PROJECT_LABEL=$project" \
		--filter label=com.docker.compose.service=setup --format "dir={{.Label \"$DIR_LABEL\"}}")
	volume=$(docker volume ls --filter "label=$PROJECT_LABEL=$project" \
		--filter label=com.docker.compose.volume=cluster --format "dir={{.Label \"$DIR_LABEL\"}}")
	# The claim comes first, because a plain "docker compose up" in another clone relabels the containers.
	dir=$(printf '%s\n' "$volume" "$containers" | sed -n 's/^dir=\(..*\)/\1/p' | head -n 1)
	[ -z "$volume$containers" ] || echo "${dir:-unknown}"
}

# claim creates the project's first volume unless it exists. Of several clones that do so at once, only one labels it.
claim() {
	docker volume create --label "$PROJECT_LABEL=$project" --label com.docker.compose.volume=cluster \
		--label "$DIR_LABEL=$top" "${project}_cluster" >/dev/null
}

# neighbors prints the names of the engine's other Zeph projects.
neighbors() {
	for filter in "$DIR_LABEL" com.docker.compose.volume=osd-extra; do
		docker volume ls --filter "label=$filter" --format "{{.Label \"$PROJECT_LABEL\"}}"
	done | grep -vx -e "$project" -e '' | sort -u
}

# separate gives this clone its own project and image. Its subnets and ports follow in choose_addresses.
separate() {
	[ -z "${COMPOSE_PROJECT_NAME:-}" ] || fail "COMPOSE_PROJECT_NAME is set, so a name in .env would have no effect; unset it"
	project=$own_project
	save "# Written by scripts/up.sh, to keep this cluster apart from the others on this Docker engine." \
		"COMPOSE_PROJECT_NAME=$project" "ZEPH_TAG_SUFFIX=-$checksum"
	echo "this clone gets a cluster of its own, the project $project; its settings are in .env" >&2
	claim
}

# undecided REASON PROJECT stops, because this clone may have been moved, or copied.
undecided() {
	fail "nothing was started: $1" \
		"  if that cluster is yours, for example because you have moved this clone: scripts/up.sh --adopt $2" \
		"  to leave it alone, and start another: scripts/up.sh --separate"
}

# choose_project keeps the project if it belongs to this clone, and otherwise selects another.
choose_project() {
	[ "$(setting ZEPH_ADOPTED)" != "$project-$checksum" ] || return 0
	named=$(setting COMPOSE_PROJECT_NAME)
	dir=$(owner)
	others=$(neighbors | paste -s -d ' ' -)
	if [ -z "$dir$named" ] && [ -n "$others" ]; then # their subnets and ports may be the default ones
		[ ! -s zeph.yaml ] || undecided "zeph.yaml may be from one of these projects: $others" PROJECT
		separate
		return
	fi
	if [ -z "$dir" ]; then
		claim
		dir=$(owner)
	fi
	if [ "$dir" = unknown ]; then
		undecided "the project $project has volumes, and Docker does not know whose they are" "$project"
	elif [ "$dir" -ef . ]; then
		return
	elif [ -n "$named" ] || [ -s zeph.yaml ]; then
		undecided "the project $project belongs to $dir" "$project"
	fi
	echo "the project $project belongs to $dir, and is left alone" >&2
	separate
}

# choose_addresses saves subnets and ports that are not in use. It runs after the build, during which other clones may
# have started. The search starts at a place that depends on the directory, to avoid the addresses of stopped clusters.
choose_addresses() {
	used=$(
		docker network ls --quiet | xargs docker network inspect --format '{{range .IPAM.Config}}{{.Subnet}} {{end}}'
		docker ps --format '{{.Ports}}'
		ss -ltn 2>/dev/null || netstat -an 2>/dev/null || true
	)
	slots=120
	for try in $(seq $slots); do
		n=$((1 + (checksum + try) % slots))
		public=10.77.$((2 * n + 1)).0/24 cluster=10.77.$((2 * n + 2)).0/24 ports=$((2000 + n))
		if ! echo "$used" | grep -qE "$public|$cluster|[:.]${ports}[0-3]([^0-9]|\$)"; then
			save "ZEPH_PUBLIC_NETWORK=$public" "ZEPH_CLUSTER_NETWORK=$cluster" "ZEPH_RELAY_PORT=${ports}0" \
				"ZEPH_PAGE_PORT=${ports}1" "ZEPH_PROMETHEUS_PORT=${ports}2" "ZEPH_S3_PORT=${ports}3"
			return
		fi
	done
	fail "no subnets and ports are free; set them in .env, as docs/operate/compose.md describes"
}

# has_addresses succeeds if .env has subnets after the last project name. Earlier ones are from a clone that was copied.
has_addresses() {
	grep -E '^(COMPOSE_PROJECT_NAME|ZEPH_PUBLIC_NETWORK)=' .env | tail -n 1 | grep -q ^ZEPH_PUBLIC_NETWORK
}

# containers SERVICE... prints the ids of the services' containers that are running or restarting.
containers() {
	for service; do
		docker ps --quiet --filter "label=$PROJECT_LABEL=$project" --filter "label=com.docker.compose.service=$service"
	done
}

# zeph runs a command in the cluster's network. Unlike the services, it may write to the keys.
zeph() {
	version=$(setting ZEPH_VERSION)
	docker run --rm --read-only --cap-drop ALL --network "${project}_public" --env ZEPH_KEYRING=/keys \
		--volume "${project}_cluster:/cluster:ro" --volume "${project}_keys:/keys" \
		"zeph:${version:-latest}$(setting ZEPH_TAG_SUFFIX)" zeph "$@"
}

# restore_key fetches the administrator's key with the monitors' keyring, and restarts the services that use it.
restore_key() {
	zeph --keyring /keys/zeph.mon.keyring auth get client.admin --out /keys/zeph.client.admin.keyring
	for id in $(containers client relay serve s3); do
		docker restart "$id" >/dev/null
	done
}

# write_cluster_file replaces zeph.yaml once its successor is complete.
write_cluster_file() {
	port=$(setting ZEPH_RELAY_PORT)
	new=$(mktemp zeph.yaml.XXXXXX)
	trap 'rm -f "$new"' EXIT
	trap 'exit 130' INT TERM HUP
	zeph relay config --with-key "127.0.0.1:${port:-7180}" >"$new"
	give_back "$new"
	mv -f "$new" zeph.yaml
}

start() {
	COMPOSE_PROFILES=$(setting COMPOSE_PROFILES)
	export COMPOSE_PROFILES="demo${COMPOSE_PROFILES:+,$COMPOSE_PROFILES}"
	compose build
	if [ "$(setting ZEPH_TAG_SUFFIX)" = "-$checksum" ] && ! has_addresses; then
		choose_addresses
	fi
	compose up -d || fail "the cluster did not start; if its setup failed: docker compose logs setup"
	code=0
	reply=$(zeph whoami 2>&1) || code=$?
	[ $code != $EXIT_DENIED ] || restore_key
	write_cluster_file
	[ $code = 0 ] || [ $code = $EXIT_DENIED ] || fail "$reply" "to see why: docker compose logs mon-a mon-b mon-c"
	port=$(setting ZEPH_PAGE_PORT)
	echo "the cluster is up, and zeph.yaml connects to it; its web UI is at http://localhost:${port:-9283}"
}

case ${1:-}/$# in
/0 | --adopt/2 | --separate/1 | --restore-key/1) ;;
*)
	sed -n 's/^#   /usage: /p' "$script" >&2
	exit 2
	;;
esac
docker ps --quiet >/dev/null || fail "Docker is not usable; if it needs sudo here, run: sudo scripts/up.sh"
checksum=$(printf %s "$top" | cksum | cut -d ' ' -f 1)
own_project=zeph-$checksum
project=$(setting COMPOSE_PROJECT_NAME)
[ -n "$project" ] || project=$(basename "$PWD" | tr '[:upper:]' '[:lower:]' | LC_ALL=C tr -cd 'a-z0-9_-' | sed 's/^[_-]*//')

case ${1:-} in
"")
	choose_project
	start
	;;
--separate)
	[ "$project" = "$own_project" ] || separate
	start
	;;
--adopt)
	[ "${COMPOSE_PROJECT_NAME:-$2}" = "$2" ] || fail "COMPOSE_PROJECT_NAME is set to another project; unset it"
	project=$2
	[ -n "$(owner)" ] || fail "there is no project $project; this engine has: $(neighbors | paste -s -d ' ' -)"
	[ "$(setting ZEPH_TAG_SUFFIX)" != "-$checksum" ] || [ "$project" = "$own_project" ] ||
		fail "this clone already has the project $own_project; first remove that cluster, and then the file .env"
	save "COMPOSE_PROJECT_NAME=$project" "ZEPH_ADOPTED=$project-$checksum"
	start
	;;
--restore-key)
	[ "$(setting ZEPH_ADOPTED)" = "$project-$checksum" ] || [ "$(owner)" -ef . ] ||
		fail "this clone has no cluster; to start one: scripts/up.sh"
	[ -n "$(containers mon-a mon-b mon-c)" ] || fail "the cluster is not running; to start it with the current key: scripts/up.sh"
	restore_key
	write_cluster_file
	echo "zeph.yaml and the containers have the current key; for the web UI's new link: zeph serve link"
	;;
esac
