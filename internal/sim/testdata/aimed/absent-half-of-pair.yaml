name: absent-half-of-pair
about: one of two replicas is stopped, replaced or corrupt, while the PG moves
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 2, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: stop, every: 2s}
  - {kind: rot, every: 3s}
  - {kind: replace, every: 6s}
  - {kind: out, every: 3s}
seconds: 8
