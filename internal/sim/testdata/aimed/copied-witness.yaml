name: copied-witness
about: an outdated copy takes over, and the other members of its last interval crash
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: twin, every: 1s}
  - {kind: pause, every: 2s}
  - {kind: double, every: 3s}
  - {kind: out, every: 4s}
seconds: 10
