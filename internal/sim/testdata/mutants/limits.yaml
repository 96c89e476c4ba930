name: limits
about: the limits are scaled down, and OSDs miss writes while recovery is paused
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 200ms}
workload: {writers: 3, readers: 1, objects: 96, think: 60ms, remove: 10 %}
settings: {osd_heartbeat_interval: 100ms, osd_heartbeat_grace: 600ms}
faults:
  - {kind: backlog, every: 4s}
  - {kind: reject-transaction, every: 5s}
  - {kind: flap, every: 5s}
seconds: 10
end: healed
