#!/bin/sh
# Run zeph for the other scripts in this directory: the binary named by $ZEPH, else the one in PATH, else a local build,
# else, on Linux, a copy of the one in the Compose image.
#
#   scripts/chaos/zeph.sh chaos clean
set -eu
top=$(dirname "$0")/../..

# setting NAME prints a variable as Compose sees it: from the environment, or else from the clone's .env.
setting() {
	printenv "$1" && return
	[ -r "$top/.env" ] || return 0
	sed -nE "s/^ *(export +)?$1 *= *[\"']?([^\"'[:space:]]*).*/\2/p" "$top/.env" | tail -n 1
}

# copy_from_image keeps $1/zeph equal to the binary in this clone's image. Without the image, an earlier copy remains.
copy_from_image() {
	version=$(setting ZEPH_VERSION)
	name=zeph:${version:-latest}$(setting ZEPH_TAG_SUFFIX)
	if [ -x "$1/zeph" ]; then # that copy works without Docker
		image=$(docker image ls --quiet --no-trunc "$name" 2>/dev/null) || return 0
	elif ! image=$(docker image ls --quiet --no-trunc "$name"); then
		echo "zeph could not be copied from the image; if Docker needs sudo here, run the script with sudo," \
			"or join the group docker, or run make build" >&2
		exit 127
	fi
	if [ -z "$image" ] || { [ -x "$1/zeph" ] && [ "$(cat "$1/id" 2>/dev/null)" = "$image" ]; }; then
		return
	fi
	echo "copying zeph from the image to $1" >&2
	mkdir -p "$1"
	container=$(docker create --network none "$image")
	if docker cp "$container:/usr/bin/zeph" "$1/zeph.$$" >/dev/null; then
		mv -f "$1/zeph.$$" "$1/zeph" # the old copy may be running
		echo "$image" >"$1/id"
	fi
	rm -f "$1/zeph.$$"
	docker rm "$container" >/dev/null
}

if [ -z "${ZEPH:-}" ]; then
	ZEPH=$(command -v zeph || echo "$top/bin/zeph")
	if [ ! -e "$ZEPH" ] && [ "$(uname -s)" = Linux ] && command -v docker >/dev/null; then
		cache=${XDG_CACHE_HOME:-${HOME:?}/.cache}/zeph/image
		copy_from_image "$cache"
		if [ -x "$cache/zeph" ]; then
			ZEPH=$cache/zeph
		fi
	fi
fi
if ! command -v "$ZEPH" >/dev/null; then
	echo "$ZEPH does not exist: to build it, run make build; on Linux, scripts/up.sh is enough" >&2
	exit 127
fi
ZEPH_PAGE_PORT=$(setting ZEPH_PAGE_PORT) # for zeph serve link
export ZEPH_PAGE_PORT
case "$* " in
*"--target compose "* | *"--target=compose "*)
	if [ -z "${ZEPH_NO_UPLINK:-}" ]; then # the containers must not reach other machines
		if [ ! -e "$top/dist/zeph-image.tar" ]; then
			echo "dist/zeph-image.tar does not exist: to build the containers' image, run make image-tar" >&2
			exit 127
		fi
		exec "$top/scripts/no-uplink.sh" "$ZEPH" "$@"
	fi
	;;
esac
exec "$ZEPH" "$@"
