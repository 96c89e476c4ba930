name: rolled-back
about: every disk loses its newest writes while OSDs take turns to serve alone
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 2, min_size: 1}
settings: {osd_min_pg_log_entries: 2}
workload: {writers: 2, readers: 0, objects: 16, think: 30ms}
faults:
  - {kind: out, every: 2s}
  - {kind: crash, every: 1s}
  - {kind: rollback-all-disks, every: 3s}
seconds: 8
