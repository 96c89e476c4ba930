#!/bin/sh
# Flip bits on the disks of two OSDs, one after the other. A deep scrub finds the corrupt blocks, and a repair copies
# them from an OSD whose checksum matches. No client ever reads a wrong byte.
#
#   scripts/chaos/flip-bits.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: flip-bits
about: blocks are corrupted on two disks, and repaired
cluster: {mons: 1, osds: 4, pg_num: 8}
workload: {writers: 2, readers: 2, objects: 24, think: 60ms}
steps:
  - {at: 2s, do: rot, osd: 1}
  - {at: 3s, do: scrub, on: all pgs, deep: true}
  - {at: 7s, do: repair, on: all pgs}
  - {at: 10s, do: rot, osd: 2}
  - {at: 11s, do: scrub, on: all pgs, deep: true}
  - {at: 15s, do: repair, on: all pgs}
seconds: 19
expect:
  - health says OSD_TOO_MANY_REPAIRS while osd.1 up
END
