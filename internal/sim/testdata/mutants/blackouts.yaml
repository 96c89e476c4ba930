name: blackouts
about: all OSDs crash repeatedly, one disk loses its newest transactions, and they restart one by one
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 2, size: 3, min_size: 2, read_lease_interval: 200ms}
workload: {writers: 2, readers: 1, objects: 8, think: 80ms}
settings: {osd_heartbeat_interval: 100ms, osd_heartbeat_grace: 600ms}
faults:
  - {kind: blackout, every: 10s}
  - {kind: out, every: 8s}
seconds: 30
end: healed
