name: replays
about: executed requests arrive again, when their results may be forgotten
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 4, readers: 1, objects: 6, think: 30ms, append: 50 %}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: replay, every: 2s}
  - {kind: flap, every: 4s}
  - {kind: isolate, every: 6s}
  - {kind: out, every: 4s}
seconds: 20
end: healed
