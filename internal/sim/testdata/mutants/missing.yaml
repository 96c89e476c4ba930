name: missing
about: a primary returns after a short absence, and is asked for objects that it has not recovered yet
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 3, readers: 3, objects: 12, think: 30ms}
settings: {osd_min_pg_log_entries: 1000}
faults:
  - {kind: stop, every: 1500ms}
  - {kind: delay, every: 1s}
seconds: 6
end: healed
