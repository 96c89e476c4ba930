#!/bin/sh
# Partition an OSD from all daemons while clients can still reach it: a client with an old map must not read stale
# values from it. First packets are dropped, then connections are refused. Needs root and iptables.
#
#   scripts/chaos/cut-osd.sh [flags of zeph chaos run; with --target netns one client shares the OSD's side]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: cut-osd
about: a primary is partitioned from all but the clients; first packets are dropped, later connections are refused
cluster: {mons: 3, osds: 4, pg_num: 8}
workload: {writers: 3, readers: 4, objects: 16, think: 30ms}
steps:
  - {at: 3s, do: cut, on: primary of pg 1.0, for: 6s}
  - {at: 12s, do: refuse, on: primary of pg 1.1, for: 6s}
seconds: 20
expect:
  - healthy within 20s
END
