#!/bin/sh
# Run zeph for the other scripts in this directory: the binary named by $ZEPH, else the one in PATH, else a local build.
set -eu
if [ -z "${ZEPH:-}" ]; then
	ZEPH=$(command -v zeph || echo "$(dirname "$0")/../../bin/zeph")
fi
if ! command -v "$ZEPH" >/dev/null; then
	echo "$ZEPH does not exist: to build it, run make build" >&2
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
