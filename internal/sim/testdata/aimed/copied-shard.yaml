name: copied-shard
about: an outdated copy takes over in an erasure pool, while writes are interrupted
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, k: 2, size: 4, min_size: 3}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
faults:
  - {kind: twin, every: 1s}
  - {kind: pause, every: 2s}
  - {kind: partial-write, every: 2s}
seconds: 8
