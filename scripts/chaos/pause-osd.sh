#!/bin/sh
# Pause an OSD (SIGSTOP): its sockets stay open, but it does not respond. The other OSDs notice that it is silent. When
# it resumes, it must not return stale values.
#
#   scripts/chaos/pause-osd.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: pause-osd
about: a primary is paused for six seconds, and does not notice it
cluster: {mons: 3, osds: 4, pg_num: 16}
workload: {writers: 3, readers: 3, objects: 24, think: 40ms}
steps:
  - {at: 3s, do: pause, on: primary of pg 1.0, for: 6s}
  - {when: all pgs active, within: 6s, do: wait}
seconds: 14
expect:
  - healthy within 20s
END
