name: absent-rollback
about: rollbacks are interrupted and snapshots removed, while OSDs are stopped and disks fail
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 8, think: 200ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: snap, every: 700ms}
  - {kind: partial-write-bad-disk, every: 2s}
  - {kind: rot, every: 2s}
  - {kind: stop, every: 3s}
seconds: 8
