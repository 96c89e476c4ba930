name: restored-target
about: disks go back to an older state, while they are backfilled and hold snapshots
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: rollback-disk, every: 3s}
  - {kind: out, every: 1500ms}
  - {kind: snap, every: 1s}
seconds: 8
