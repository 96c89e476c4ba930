name: former-members
about: objects are removed while one OSD is away, and the last OSD corrupts a record, so its repair must ask the others
swarm: true # which often keeps the log short while OSDs are away
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 1}
settings: {osd_min_pg_log_entries: 2}
workload: {writers: 1, readers: 0, objects: 32, think: 50ms, remove: 40 %}
steps: # only some corruptions hit a record, and the fault budget allows only those of objects with another replica
  - {at: 2s, do: stop, osd: 2, for: 2500ms}
  - {at: 3s, do: stop, osd: 1, for: 1500ms}
  - {at: 4s, do: strike, random: rot, outcome: any}
  - {at: 4s, do: strike, random: rot, outcome: any}
  - {at: 4s, do: strike, random: rot, outcome: any}
  - {at: 4s, do: strike, random: rot, outcome: any}
faults: [{kind: status-queries, every: 5s}]
seconds: 7
