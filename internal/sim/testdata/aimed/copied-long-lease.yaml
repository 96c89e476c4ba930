name: copied-long-lease
about: copies boot and OSDs restart during long leases, while past intervals are compacted
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 4s}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
faults:
  - {kind: twin, every: 1s}
  - {kind: isolate-pair, every: 4s}
  - {kind: flap, every: 3s}
  - {kind: stop, every: 2s}
  - {kind: backlog, every: 5s}
seconds: 12
