name: copied-split
about: copies boot during partitions, while PGs split and clients watch
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, watchers: 1, objects: 4, think: 300ms}
faults:
  - {kind: twin, every: 1s}
  - {kind: isolate-pair, every: 3s}
  - {kind: resize, every: 4s}
seconds: 8
