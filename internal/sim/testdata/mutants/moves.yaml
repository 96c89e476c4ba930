name: moves
about: operators add, mark out and reweight OSDs, and nothing fails
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 3, readers: 1, objects: 24, think: 30ms}
settings: {osd_min_pg_log_entries: 1000}
faults:
  - {kind: out, every: 2s}
  - {kind: churn, every: 4s}
  - {kind: grow, every: 6s}
seconds: 10
end: healed
