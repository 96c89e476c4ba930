name: restarts
about: executed requests arrive again, after the log was trimmed and OSDs have restarted
swarm: true
cluster: {mons: 1, osds: 2, hosts: 2, pg_num: 1, size: 2, min_size: 1, read_lease_interval: 200ms}
workload: {writers: 3, readers: 1, objects: 3, think: 150ms, append: 80 %}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: replay, every: 500ms}
  - {kind: flap, every: 700ms}
seconds: 12
end: healed
