name: copied-primary
about: a copy of a primary boots while the original and a replica are partitioned
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
faults:
  - {kind: twin, every: 1s}
  - {kind: isolate-pair, every: 3s}
  - {kind: isolate, every: 3s}
  - {kind: alternate-primaries, every: 4s}
  - {kind: stop, every: 4s}
seconds: 15
