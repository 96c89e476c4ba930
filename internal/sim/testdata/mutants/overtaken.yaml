name: overtaken
about: operators change the primary, while messages between OSDs are delayed
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 200ms}
workload: {writers: 4, readers: 1, lanes: 2, objects: 12, think: 20ms, remove: 20 %, cas: 10 %}
settings: {osd_min_pg_log_entries: 2, osd_heartbeat_grace: 4s}
faults:
  - {kind: delay, every: 300ms}
  - {kind: out, every: 400ms}
  - {kind: flap, every: 3s}
seconds: 8
end: healed
