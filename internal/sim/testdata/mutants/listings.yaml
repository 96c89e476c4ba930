name: listings
about: clients list a pool while primaries return after missing writes and removals, and recover slowly
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 2, listers: 3, objects: 32, think: 100ms, remove: 15 %}
settings: {osd_recovery_max_ops: 1}
faults:
  - {kind: crash, every: 6s}
  - {kind: stop, every: 2s}
  - {kind: delay, every: 4s}
seconds: 12
end: healed
