#!/bin/sh
# Cut the power of a host, so that all its OSDs go silent at once. Each PG loses one replica and keeps serving. Needs
# root and iptables, except with --target running.
#
#   scripts/chaos/kill-host.sh [flags of zeph chaos run]
set -eu
exec sh "$(dirname "$0")/zeph.sh" chaos run "$@" - <<'END'
name: kill-host
about: host h1 loses power for seven seconds
cluster: {mons: 1, osds: 6, hosts: 3, pg_num: 8}
workload: {writers: 3, readers: 2, objects: 24, think: 40ms}
steps:
  - {at: 2s, do: kill, host: h1, power: true, for: 7s}
  - {when: all pgs active, within: 7s, do: wait}
seconds: 11
expect:
  - healthy within 20s
END
