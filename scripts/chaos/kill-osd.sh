#!/bin/sh
# Kill an OSD (SIGKILL) while clients write. No acknowledged write is lost, and other OSDs serve after about 1.5 s.
#
#   scripts/chaos/kill-osd.sh [flags of zeph chaos run, such as --seed 7 or --target running]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: kill-osd
about: an OSD is killed, and starts again after five seconds
cluster: {mons: 3, osds: 4, pg_num: 16}
workload: {writers: 3, readers: 2, objects: 24, think: 40ms}
steps:
  - {at: 3s, do: kill, on: primary of pg 1.0, for: 5s}
  - {when: all pgs active, within: 5s, do: wait}
seconds: 12
expect:
  - healthy within 20s
END
