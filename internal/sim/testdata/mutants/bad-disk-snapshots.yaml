name: bad-disk-snapshots
about: crashes interrupt writes to objects in snapshots while one disk is corrupt or dies
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 1, objects: 4, think: 300ms, append: 40 %}
faults:
  - {kind: partial-write-bad-disk, every: 2s}
  - {kind: snap, every: 500ms}
seconds: 5
end: healed
