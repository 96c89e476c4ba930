name: decaying
about: disks corrupt objects while OSDs come and go, and the log is short
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
settings: {osd_min_pg_log_entries: 8}
workload: {writers: 2, readers: 1, objects: 16, think: 100ms}
seconds: 20
faults:
  - {kind: rot, every: 4s}
  - {kind: partial-write-bad-disk, every: 8s}
  - {kind: long-outage, every: 5s}
  - {kind: stop, every: 3s}
  - {kind: crash, every: 4s}
  - {kind: out, every: 12s}
