name: absent-across-gap
about: an OSD misses trimmed maps in which PGs split and move, and snapshots are removed
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {mon_min_osdmap_epochs: 3}
faults:
  - {kind: long-outage, every: 3s}
  - {kind: resize, every: 4s}
  - {kind: snap, every: 1s}
  - {kind: out, every: 4s}
seconds: 8
