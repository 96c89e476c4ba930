name: restored-results
about: disks go back to an older state, while clients race and their requests arrive again
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
faults:
  - {kind: rollback-disk, every: 3s}
  - {kind: old-osd-copy, every: 5s}
  - {kind: contend, every: 3s}
  - {kind: replay, every: 2s}
seconds: 8
