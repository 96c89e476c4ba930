#!/bin/sh
# Measure what running processes write to disk and how much CPU they use, and extrapolate the writes to a day.
#
#   sudo scripts/idle-cost.sh SECONDS PID...
#
# The figures include children that exit meanwhile, such as a container's health checks. Needs Linux.
set -eu

usage() {
	sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "$0" >&2
	exit 2
}
[ $# -ge 2 ] || usage
case $1 in '' | *[!0-9]* | 0*) usage ;; esac
seconds=$1
shift

# totals prints the bytes that the processes have written so far, and their CPU time in clock ticks.
totals() {
	bytes=0 ticks=0
	for pid; do
		if [ ! -r "/proc/$pid/io" ]; then
			echo "$0: cannot read /proc/$pid/io: check that the process is running, and use sudo" >&2
			exit 1
		fi
		bytes=$((bytes + $(sed -n 's/^write_bytes: //p' "/proc/$pid/io")))
		ticks=$((ticks + $(sed 's/.*) //' "/proc/$pid/stat" | awk '{print $12 + $13 + $14 + $15}')))
	done
	echo "$bytes $ticks"
}

before=$(totals "$@")
sleep "$seconds"
after=$(totals "$@")
echo "$before $after" | awk -v seconds="$seconds" -v hz="$(getconf CLK_TCK)" '{
	printf "%.1f GB a day, and %.1f %% of a core\n", ($3 - $1) / seconds * 86400 / 1e9, ($4 - $2) / hz / seconds * 100
}'
