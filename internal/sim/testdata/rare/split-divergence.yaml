name: split-divergence
about: a PG splits while its former primary is down with writes that will be undone
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
settings: {osd_min_pg_log_entries: 2}
workload: {writers: 2, readers: 0, objects: 16, think: 600ms}
steps: # random faults may have left the PG without a primary, or have split it already
  - {at: 3s, do: cut, on: primary of pg 1.0, from: replicas of pg 1.0, for: 500ms, outcome: any}
  - {at: 3400ms, do: kill, on: primary of pg 1.0, for: 2s, outcome: any}
  - {at: 3500ms, do: pool, pg_num: 8, outcome: any}
seconds: 8
