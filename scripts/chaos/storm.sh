#!/bin/sh
# Inject random faults of all kinds into two pools, and finally lose an OSD permanently. Each seed gives a different
# storm. Only the "replace" fault is left out, since one of the pools sometimes has a single replica.
#
#   scripts/chaos/storm.sh [flags of zeph chaos run, such as --seed 7 or --target netns]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: storm
about: random faults of nearly every kind at the same time
cluster:
  mons: 3
  osds: 6
  pools:
    - {name: three, size: 3, min_size: 2, pg_num: 16}
    - {name: two, size: 2, min_size: 1, pg_num: 8}
workload: {writers: 4, readers: 4, objects: 48, think: 30ms}
seconds: 45
faults:
  - {kind: all, every: 40s}
  - {kind: full-queues, every: 15s}
  - {kind: churn, every: 15s}
  - {kind: client, every: 8s}
  - {kind: crash, every: 8s}
  - {kind: cut, every: 10s}
  - {kind: delay, every: 10s}
  - {kind: disk, every: 12s}
  - {kind: double, every: 20s}
  - {kind: eio, every: 20s}
  - {kind: flap, every: 15s}
  - {kind: isolate, every: 15s}
  - {kind: load, every: 30s}
  - {kind: mon, every: 12s}
  - {kind: out, every: 15s}
  - {kind: pause, every: 12s}
  - {kind: pool, every: 12s}
  - {kind: purge, every: 15s}
  - {kind: recreate, every: 20s}
  - {kind: refuse, every: 15s}
  - {kind: replay, every: 20s}
  - {kind: reset, every: 8s}
  - {kind: scrub, every: 5s}
  - {kind: stop, every: 12s}
  - {kind: twin, every: 20s}
  - {kind: clock-jump, every: 20s}
end: lost
END
