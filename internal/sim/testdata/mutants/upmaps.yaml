name: upmaps
about: the balancer and an operator set upmaps while OSDs move, go out and are drained
swarm: true
cluster: {mons: 1, osds: 6, hosts: 4, pg_num: 8, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 24, think: 100ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: balance, every: 700ms}
  - {kind: out, every: 4s}
  - {kind: churn, every: 6s}
  - {kind: pool, every: 10s}
  - {kind: crash, every: 12s}
seconds: 6
end: healed
heal: 60
