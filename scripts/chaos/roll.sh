#!/bin/sh
# Restart the OSDs one at a time, as in an upgrade. Each shuts down gracefully (SIGTERM), and the next one waits until
# all replicas have recovered. With --target running, it restarts as many OSDs as your cluster has.
#
#   scripts/chaos/roll.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: roll
about: all OSDs are restarted, one after the other
cluster: {mons: 3, osds: 4, pg_num: 16}
workload: {writers: 3, readers: 2, objects: 24, think: 40ms}
steps:
  - {at: 1s, do: flag, flag: noout}
  - {after: 1s, do: stop, osd: 0, for: 500ms}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 1, for: 500ms}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 2, for: 500ms}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 3, for: 500ms}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: wait}
seconds: 14
expect:
  - no gap over 2s
END
