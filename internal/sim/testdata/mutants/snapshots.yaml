name: snapshots
about: snapshots come and go while primaries change and replicas are backfilled
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 2, readers: 1, objects: 8, think: 30ms}
settings: {osd_min_pg_log_entries: 2, mon_osd_down_out_interval: 3s}
faults:
  - {kind: snap, every: 400ms}
  - {kind: crash, every: 2s}
  - {kind: out, every: 3s}
  - {kind: cut, every: 3s}
seconds: 8
end: healed
