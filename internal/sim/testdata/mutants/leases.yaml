name: leases
about: primaries are partitioned from everything but their clients while others take over
# Readers have old maps, and writers are told about new ones immediately. There are many more objects than writers: a
# write that waits on a partitioned primary also blocks readers of the same object, so no stale value is read.
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 4, lanes: 2, objects: 64, think: 60ms}
faults:
  - {kind: isolate, every: 3s}
  - {kind: delay-lease-acks, every: 4s}
  - {kind: crash-successors, every: 5s}
seconds: 12
end: healed
