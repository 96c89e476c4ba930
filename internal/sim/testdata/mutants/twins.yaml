name: twins
about: duplicate daemons run from copied data directories while OSDs are partitioned
swarm: false
cluster: {osds: 5, hosts: 5, pg_num: 4, size: 3, min_size: 2}
workload: {writers: 2, readers: 2, objects: 8}
faults:
  - {kind: twin, every: 3s}
  - {kind: cut, every: 4s}
seconds: 60
end: healed
