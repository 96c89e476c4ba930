#!/bin/bash
# Measure what restic stores for successive backups of a pool of 1 GiB. "make bench-restic" builds bin/zeph and runs
# this script; set ZEPH to measure another binary. It needs restic, and 8 GiB in $TMPDIR.
#
# The data is random, so compression plays no part. restic picks other chunk boundaries for each new repository, so the
# results vary by a few MiB.
set -euo pipefail
zeph=$(realpath "${ZEPH:-$(dirname "$0")/../bin/zeph}")
command -v restic >/dev/null || { echo "restic is missing; install it (Debian: restic)" >&2 && exit 1; }
work=$(mktemp -d)
cd "$work"
unset "${!RESTIC_@}" ZEPH_KEYRING
export ZEPH_CLUSTER=$work/lab/zeph.yaml
export RESTIC_REPOSITORY=$work/repository RESTIC_PASSWORD=bench RESTIC_CACHE_DIR=$work/cache
trap '"$zeph" lab down --dir "$work/lab" --rm >/dev/null || true; rm -rf "$work"' EXIT

quietly() { "$@" >log 2>&1 || { cat log >&2 && exit 1; }; }

# put PREFIX COUNT KIB stores COUNT random objects of KIB KiB each.
put() {
	mkdir files
	head -c "$(($2 * $3))K" /dev/urandom | split -b "$3K" -d -a 5 - files/
	quietly "$zeph" put "demo/$1/" files
	rm -r files
}

stored() { du -sb repository | cut -f1; }

# night LABEL KIB makes a backup, and prints how much the repository grew beyond KIB KiB of new data.
night() {
	local before
	before=$(stored)
	quietly "$zeph" backup create backup --keep 1
	restic backup --quiet backup
	awk -v label="$1" -v new="$2" -v grown="$(($(stored) - before))" 'BEGIN {
		extra = grown / 2^20 - new / 2^10
		printf "%-28s %9.1f %9.1f %10.1f%%\n", label, new / 2^10, extra, extra / 1024 * 100
	}'
}

quietly "$zeph" lab up --dir lab --mons 1 --osds 1 --no-page
quietly restic init
put small 4096 32
put medium 1024 256
put large 96 4096
put huge 8 32768
printf '%-28s %9s %9s %11s\n' backup 'new MiB' 'extra MiB' 'of 1 GiB'
night 'the first' $((1024 * 1024))
night 'nothing changed' 0
put added 4 32768
night '4 new objects of 32 MiB' $((4 * 32768))
