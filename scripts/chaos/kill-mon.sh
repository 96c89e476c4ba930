#!/bin/sh
# Kill the leading monitor (SIGKILL). The other two elect a new leader, and clients keep reading and writing meanwhile.
#
#   scripts/chaos/kill-mon.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: kill-mon
about: the leading monitor is killed, and starts again after five seconds
cluster: {mons: 3, osds: 3, pg_num: 8}
workload: {writers: 3, readers: 2, objects: 24, think: 40ms}
steps:
  - {at: 1s, do: kill, on: the leader, for: 5s}
seconds: 8
expect:
  - healthy within 20s
END
