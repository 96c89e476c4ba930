#!/usr/bin/env bash
# Install Debian 13 with its Ceph 18 in a directory, unless that has been done, and add each PACKAGE that is missing
# there. make bench-ceph and make bench-s3 call this script.
#
#   sudo bench/ceph/bootstrap.sh DIR [PACKAGE ...]
#
# It needs debootstrap and about 1 GB, and downloads from the Debian mirror that apt uses on this machine.
set -euo pipefail

root=$(realpath -m "${1:?usage: $0 DIR [PACKAGE ...]}")
shift
export DEBIAN_FRONTEND=noninteractive

# The namespaces take all mounts and processes with them when the installation exits or is killed.
isolated() { setpriv --pdeathsig KILL unshare --mount --pid --mount-proc --kill-child "$@"; }
# add TREE PACKAGE... installs packages.
add() { isolated --root "$1" apt-get install --yes --no-install-recommends "${@:2}" >/dev/null; }

if [ -x "$root/usr/bin/ceph-osd" ]; then
	for package; do
		state=$(chroot "$root" dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null) || true
		[ "$state" != installed ] || continue
		echo "installing $package in $root"
		isolated --root "$root" dpkg --configure --pending >/dev/null # finish an installation that was interrupted
		# Newer package lists can upgrade Ceph, so fetch them only if the mirror no longer has the listed version.
		add "$root" "$package" || { isolated --root "$root" apt-get update >/dev/null && add "$root" "$package"; }
	done
	exit 0
elif [ -e "$root" ]; then
	echo "$root exists, but has no Ceph: name a new directory" >&2
	exit 1
elif ! command -v debootstrap >/dev/null; then
	echo "debootstrap is not installed: install it, or use the installed Ceph with -ceph-root /" >&2
	exit 1
fi

# The tree gets its name only when it is complete, so the next run starts over after an interruption.
partial=$root.partial
rm -rf --one-file-system "$partial"
mkdir -p "$partial"
# Without apt or a Debian source, debootstrap uses its default mirror.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 2>/dev/null | sed -n 1p) || true
echo "installing Debian 13 and Ceph 18 in $root, which takes a few minutes"

isolated debootstrap --variant=minbase trixie "$partial" ${mirror:+"$mirror"} >/dev/null
cp /etc/hosts "$partial/etc/"
install -m 755 /dev/stdin "$partial/usr/sbin/policy-rc.d" <<<$'#!/bin/sh\nexit 101' # packages must not start daemons
add "$partial" ceph-mon ceph-osd ceph-mgr ceph-common librados-dev libc6-dev "$@"
mv -T "$partial" "$root"
