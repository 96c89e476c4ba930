#!/usr/bin/env bash
# Run a command, and the containers that it starts, where no packet can leave this machine.
#
#   sudo scripts/no-uplink.sh COMMAND [ARGUMENT ...]
#
# The command gets its own network namespace with only loopback, and its own container engine in that namespace, which
# exits with the command. An engine on the host network would have a default route: if a container network were removed
# while a client was still dialing its addresses, the packets would leave by that route and reach other people's private
# addresses.
#
# Programs and modules that the command needs must be installed already (go mod download). The engine cannot pull
# images: it starts with the one that make image-tar built, if there is one. The command also runs if dockerd is not
# installed.
set -euo pipefail

if [ "${ZEPH_NO_UPLINK:-}" != "$$" ]; then
	if [ $# -eq 0 ]; then
		sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "$0" >&2
		exit 2
	fi
	if [ "$(id -u)" -ne 0 ]; then
		echo "$0: needs root, to make a network namespace" >&2
		exit 1
	fi
	ZEPH_NO_UPLINK=$$ exec unshare --net -- "$0" "$@" # exec keeps the process id, so this runs only once
fi

ip link set lo up
export GOPROXY=off GOFLAGS="${GOFLAGS:-} -mod=readonly" # a missing module fails immediately instead of timing out

if ! command -v dockerd >/dev/null; then
	exec "$@"
fi

image=$(dirname "$0")/../dist/zeph-image.tar
engine=$(mktemp -d)
export DOCKER_HOST=unix://$engine/socket
dockerd --host "$DOCKER_HOST" --data-root "$engine/data" --exec-root "$engine/exec" --pidfile "$engine/pid" \
	>"$engine/log" 2>&1 &
dockerd=$!
stop() {
	kill "$dockerd" 2>/dev/null && wait "$dockerd" || true
	rm -rf "$engine"
}
trap stop EXIT
for _ in $(seq 120); do
	docker info >/dev/null 2>&1 && break
	kill -0 "$dockerd" 2>/dev/null || break # it has exited
	sleep 0.5
done
if ! docker info >/dev/null 2>&1; then
	echo "dockerd did not start, so the command cannot use containers; the end of its log:" >&2
	tail -n 30 "$engine/log" >&2
elif [ -e "$image" ]; then
	docker load --quiet --input "$image" >&2
fi

# Ctrl-C also reaches the command, which cleans up before the engine exits.
trap : INT TERM
status=0
"$@" || status=$?
exit "$status"
