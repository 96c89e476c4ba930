name: peered
about: with min_size equal to size, PGs are often peered while members are being backfilled; then an OSD is permanently lost
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 4, size: 2, min_size: 2, read_lease_interval: 200ms}
workload: {writers: 1, readers: 1, objects: 16, think: 80ms}
settings: {osd_min_pg_log_entries: 2, mon_osd_down_out_interval: 1s, osd_heartbeat_interval: 100ms, osd_heartbeat_grace: 600ms}
faults:
  - {kind: out, every: 400ms}
  - {kind: crash, every: 2s}
  - {kind: stop, every: 1s}
seconds: 4
end: lost
