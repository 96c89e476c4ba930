name: split-brain
about: a copy of an OSD takes over while the original is partitioned, and may serve alone
swarm: true
cluster: {mons: 1, osds: 2, hosts: 2, pg_num: 1, size: 2, min_size: 1}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
faults:
  - {kind: twin, every: 1s}
  - {kind: isolate, every: 2s}
  - {kind: stop, every: 3s}
seconds: 12
