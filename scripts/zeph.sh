#!/bin/sh
# Run zeph from any directory, without installing it. It uses this clone's zeph.yaml, unless $ZEPH_CLUSTER or a
# zeph.yaml in the current directory selects another cluster.
#
#   scripts/zeph.sh status
set -eu
top=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
if [ -z "${ZEPH_CLUSTER:-}" ] && [ ! -e zeph.yaml ] && [ ! -L zeph.yaml ] && [ -s "$top/zeph.yaml" ]; then
	export ZEPH_CLUSTER="$top/zeph.yaml"
fi
exec sh "$top/scripts/chaos/zeph.sh" "$@"
