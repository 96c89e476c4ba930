name: copies
about: logs are short, disks are replaced, and operators move data
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 3, readers: 2, objects: 24, think: 30ms}
settings: {osd_min_pg_log_entries: 2, mon_osd_down_out_interval: 3s}
faults:
  - {kind: crash, every: 3s}
  - {kind: out, every: 2s}
  - {kind: replace, every: 6s}
  - {kind: delay, every: 4s}
  - {kind: reset, every: 4s}
seconds: 20
end: healed
