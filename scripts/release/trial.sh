#!/usr/bin/env bash
# Install the Debian package from dist/release on a fresh Debian system, and follow the manual, by running the walk
# internal/test/manual/testdata/walks/servers.sh there.
#
#   make release PLATFORMS=linux/amd64 && sudo make release-trial
#   sudo scripts/release/trial.sh OLD.deb    # create the cluster with an earlier release's package, then upgrade
#
# The system is a directory created by debootstrap. It boots with systemd-nspawn, in a network namespace that has only
# loopback. The first run needs Debian's archive; later ones use what it left in dist/trial.
set -euo pipefail
earlier=${1:+$(realpath -e "$1")}
cd "$(dirname "$0")/../.."

for need in debootstrap:debootstrap systemd-nspawn:systemd-container; do
	if ! command -v "${need%%:*}" >/dev/null; then
		echo "$0: needs ${need%%:*}: apt-get install ${need#*:}" >&2
		exit 1
	fi
done
package=$(ls dist/release/zeph_*_"$(dpkg --print-architecture)".deb 2>/dev/null || true)
if [ -z "$package" ]; then
	echo "$0: there is no package in dist/release: make release writes it" >&2
	exit 1
fi
base=dist/trial/debian
if [ ! -e "$base/complete" ] || [ ! -e "$base/usr/bin/curl" ]; then
	rm -rf "$base" && mkdir -p "$base"
	debootstrap --variant=minbase --include=systemd-sysv,dbus,ca-certificates,curl bookworm "$base"
	touch "$base/complete"
fi
ZEPH_TEST_ROOT=$PWD/$base ZEPH_TEST_DEB=$PWD/$package ZEPH_TEST_FIRST_DEB=$earlier CI=true \
	go test ./internal/test/manual -count=1 -timeout=30m -v -run 'TestWalks/^servers$'
