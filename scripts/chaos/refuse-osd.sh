#!/bin/sh
# Reset and refuse the connections between an OSD and all daemons, as a firewall does, while clients can still reach it.
# Its peers notice sooner than in cut-osd.sh, and it must still not serve stale values. Needs root and iptables.
#
#   scripts/chaos/refuse-osd.sh [flags of zeph chaos run; with --target netns one client shares the OSD's side]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: refuse-osd
about: the connections between a primary and all but the clients are refused
cluster: {mons: 3, osds: 4, pg_num: 8}
workload: {writers: 3, readers: 4, objects: 16, think: 30ms}
steps:
  - {at: 3s, do: refuse, on: primary of pg 1.1, for: 6s}
seconds: 12
expect:
  - healthy within 20s
END
