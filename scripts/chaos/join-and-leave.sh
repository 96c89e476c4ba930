#!/bin/sh
# Rebalance under load: a fourth host joins, an OSD is killed while data moves to that host, and then one of the old
# hosts is drained. The verdict says how much data moved, and how much had to.
#
#   scripts/chaos/join-and-leave.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: join-and-leave
about: host h3 joins, an OSD is killed while data moves, and host h1 is drained
cluster: {mons: 1, osds: 6, hosts: 3, pg_num: 16}
settings: {osd_recovery_max_ops: 5} # so that the data is still moving when the OSD is killed
workload: {writers: 3, readers: 2, objects: 160, think: 40ms}
steps:
  - {at: 5s, do: add, count: 2, host: h3}
  - {when: osd.7 up, within: 20s, do: wait}
  - {after: 1s, do: wait}
  - {when: all pgs not clean, within: 10s, do: kill, osd: 0, for: 3s}
  - {after: 4s, do: wait}
  - {when: all pgs clean, within: 60s, do: drain, host: h1}
  - {after: 2s, do: wait}
  - {when: all pgs clean, within: 60s, do: wait}
seconds: 20
expect:
  - healthy within 20s
END
