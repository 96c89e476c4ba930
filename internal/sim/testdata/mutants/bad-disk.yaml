name: bad-disk
about: crashes interrupt writes to large objects while one disk is corrupt or dies
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 1, objects: 4, think: 300ms, append: 40 %}
faults:
  - {kind: partial-write-bad-disk, every: 2s}
seconds: 5
end: healed
