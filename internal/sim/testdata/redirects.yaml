name: redirects
about: the balancer changes pending moves, which are slow, while hosts join and leave and daemons fail
cluster: {mons: 3, osds: 6, hosts: 3, pg_num: 16}
workload: {writers: 2, readers: 1, objects: 96, think: 50ms}
settings: {osd_min_pg_log_entries: 2, osd_max_backfills: 1}
faults:
  - {kind: balance, every: 8s}
  - {kind: crash, every: 8s}
  - {kind: mon, every: 8s}
steps:
  - {do: balancer, to: on}
  - {at: 3s, do: add, count: 2, host: 3}
  - {do: slow, on: all osds, by: 50ms, for: 12s}
  - {at: 10s, do: drain, host: 0}
seconds: 16
