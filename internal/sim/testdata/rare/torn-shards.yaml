name: torn-shards
about: writes to an erasure pool are interrupted while disks fail and shards move
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, k: 2, size: 3, min_size: 2}
settings: {osd_min_pg_log_entries: 8}
workload: {writers: 2, readers: 1, objects: 4, think: 150ms}
faults:
  - {kind: partial-write, every: 2s}
  - {kind: partial-write-bad-disk, every: 2s}
  - {kind: out, every: 3s}
  - {kind: crash-on-message, every: 4s}
seconds: 10
