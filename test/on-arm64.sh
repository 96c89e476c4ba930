#!/usr/bin/env bash
# Runs a binary for linux/arm64, under qemu unless this machine is arm64.
#
#   GOARCH=arm64 go test -exec "$PWD/test/on-arm64.sh" -short ./pkg/store/...
#
# The kernel need not know about qemu: the binary's argv[0] is a link to this script, in the directory .on-arm64 beside
# the binary, so a test can still start itself as a child process.
set -eu

if [[ $0 == */.on-arm64/* ]]; then
	binary=${0%/.on-arm64/*}/${0##*/}
else
	binary=$(realpath -s "${1:?usage: on-arm64.sh BINARY [ARGUMENT ...]}")
	shift
fi
unset GOARCH # whatever a test builds must run on this machine
[ "$HOSTTYPE" != aarch64 ] || exec "$binary" "$@"
if ! command -v qemu-aarch64-static >/dev/null; then
	echo "qemu-aarch64-static is missing: apt-get install qemu-user-static" >&2
	exit 1
fi

link=${binary%/*}/.on-arm64/${binary##*/}
mkdir -p "${link%/*}"
ln -sf "$(realpath "$0")" "$link"
# qemu keeps a record for each mapped page, and under this limit a store maps 1 GiB instead of 64.
ulimit -v 8000000
exec qemu-aarch64-static -0 "$link" "$binary" "$@"
