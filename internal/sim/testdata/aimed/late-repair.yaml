name: late-repair
about: paused OSDs resume in the middle of repairs, backfills and removals
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: pause, every: 1500ms}
  - {kind: late-timers, every: 3s}
  - {kind: rot, every: 2s}
  - {kind: scrub, every: 1s}
  - {kind: out, every: 3s}
seconds: 8
