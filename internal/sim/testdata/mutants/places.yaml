name: places
about: many placement groups wait for the few reservations of each OSD
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 16, size: 3, min_size: 2}
workload: {writers: 2, readers: 1, objects: 48, think: 50ms}
settings: {osd_min_pg_log_entries: 2, mon_osd_down_out_interval: 3s}
faults:
  - {kind: out, every: 1s}
  - {kind: replace, every: 4s}
  - {kind: crash, every: 4s}
seconds: 8
end: healed
heal: 60
