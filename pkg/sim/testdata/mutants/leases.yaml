name: leases
about: primaries are cut off from all except their clients, while others take over
# Readers have old maps, and writers are told about new ones at once. There are many more objects than writers: a write that
# waits on a primary which was cut off makes readers of the same object wait, too, so that no outdated value is read.
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 4, lanes: 2, objects: 64, think: 60ms}
faults:
  - {kind: isolate, every: 3s}
  - {kind: delay-lease-acks, every: 4s}
  - {kind: crash-successors, every: 5s}
seconds: 12
end: healed
