name: listings-shards
about: clients list a 2+2 pool while primaries return after missing writes and removals, and recover slowly
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 2, k: 2, size: 4, min_size: 3}
workload: {writers: 2, listers: 3, objects: 32, think: 100ms, remove: 15 %}
settings: {osd_recovery_max_ops: 1}
faults:
  - {kind: crash, every: 6s}
  - {kind: stop, every: 2s}
  - {kind: delay, every: 4s}
seconds: 12
end: healed
