name: splits
about: a pool grows from one PG while OSDs crash, are partitioned, stay away, lose data and are replaced
# Each run is short and has a few faults out of many kinds, so that many seeds are cheap. The seed also picks latencies,
# timeouts, and how many log entries, results and maps are kept.
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 1, objects: 8, think: 300ms, append: 40 %, cas: 20 %, remove: 3 %}
faults:
  - {kind: resize, every: 1500ms}
  - {kind: out, every: 4s}
  - {kind: reset, every: 4s}
  - {kind: crash, every: 5s}
  - {kind: isolate, every: 6s}
  - {kind: crash-on-message, every: 10s}
  - {kind: disk, every: 10s}
  - {kind: long-outage, every: 12s}
  - {kind: replace-acting-set, every: 12s}
  - {kind: corrupt-pg-metadata, every: 8s}
  - {kind: rot, every: 8s}
  - {kind: blackout, every: 15s}
  - {kind: replace, every: 15s}
  - {kind: scrub, every: 8s}
  - {kind: cut, every: 12s}
  - {kind: replay, every: 15s}
  - {kind: mon, every: 20s}
seconds: 4
end: healed
