#!/bin/sh
# Delay everything that an OSD sends, as a long or congested link does. At 200 ms no OSD is marked down, but everything
# is slower. At 3 s the OSD is effectively partitioned.
#
#   scripts/chaos/delay-osd.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: delay-osd
about: what an OSD sends to the others takes 200 ms, which is tolerated, and later 3 s, which is as bad as a cut
cluster: {mons: 3, osds: 4, pg_num: 8}
workload: {writers: 3, readers: 3, objects: 24, think: 20ms}
steps:
  - {at: 2s, do: delay, osd: 1, by: 200ms, from: all osds, way: out, for: 5s}
  - {at: 6s, do: check, that: osd.1 up}
  - {at: 9s, do: delay, osd: 2, by: 3s, from: others, for: 6s}
seconds: 18
expect:
  - healthy within 20s
END
