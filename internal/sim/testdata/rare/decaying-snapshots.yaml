name: decaying-snapshots
about: writes are interrupted and disks fail between snapshots, while one OSD may serve alone
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 2, min_size: 1}
workload: {writers: 1, readers: 1, objects: 8, think: 200ms}
faults:
  - {kind: snap, every: 700ms}
  - {kind: partial-write-bad-disk, every: 2s}
  - {kind: rot, every: 2s}
  - {kind: stop, every: 3s}
seconds: 10
