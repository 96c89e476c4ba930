#!/bin/sh
# Partition an OSD from all daemons while clients can still reach it: a client with an old map must not read stale
# values from it. Its messages vanish silently; refuse-osd.sh refuses its connections instead.
#
#   scripts/chaos/cut-osd.sh [flags of zeph chaos run; with --target netns one client shares the OSD's side]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: cut-osd
about: a primary is partitioned from all but the clients, and its messages vanish silently
cluster: {mons: 3, osds: 4, pg_num: 8}
workload: {writers: 3, readers: 4, objects: 16, think: 30ms}
steps:
  - {at: 3s, do: cut, on: primary of pg 1.0, for: 6s}
seconds: 12
expect:
  - healthy within 20s
END
