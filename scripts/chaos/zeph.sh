#!/bin/sh
# Run zeph for the other scripts in this directory: the binary named by $ZEPH, else the one in PATH, else a local build,
# else, on Linux, a copy of the one in the Compose image.
#
#   scripts/chaos/zeph.sh chaos clean
set -eu

# copy_from_image keeps $1/zeph equal to the binary in the image. Without an image, an earlier copy remains.
copy_from_image() {
	image=$(docker image inspect --format '{{.Id}}' "zeph:${ZEPH_VERSION:-latest}" 2>/dev/null) ||
		image=$(docker image ls --quiet --no-trunc zeph 2>/dev/null | head -n 1)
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
	ZEPH=$(command -v zeph || echo "$(dirname "$0")/../../bin/zeph")
	if [ ! -e "$ZEPH" ] && [ "$(uname -s)" = Linux ] && command -v docker >/dev/null; then
		cache=${XDG_CACHE_HOME:-${HOME:?}/.cache}/zeph/image
		copy_from_image "$cache"
		if [ -x "$cache/zeph" ]; then
			ZEPH=$cache/zeph
		fi
	fi
fi
if ! command -v "$ZEPH" >/dev/null; then
	echo "$ZEPH does not exist: to build it, run make build; on Linux, docker compose build is enough" >&2
	exit 127
fi
case "$* " in
*"--target compose "* | *"--target=compose "*)
	if [ -z "${ZEPH_NO_UPLINK:-}" ]; then # the containers must not reach other machines
		top=$(dirname "$0")/../..
		if [ ! -e "$top/dist/zeph-image.tar" ]; then
			echo "dist/zeph-image.tar does not exist: to build the containers' image, run make image-tar" >&2
			exit 127
		fi
		exec "$top/scripts/no-uplink.sh" "$ZEPH" "$@"
	fi
	;;
esac
exec "$ZEPH" "$@"
