name: removed-elsewhere
about: objects are removed and created again while an OSD is away, and then disks corrupt them
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 3, readers: 1, objects: 6, think: 50ms}
faults: [{kind: partial-write-bad-disk, every: 1s}, {kind: rot, every: 1s}, {kind: stop, every: 2s}, {kind: out, every: 3s}]
seconds: 8
