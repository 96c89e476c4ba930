name: backfills
about: backfill targets join, leave and crash, and so do the primaries that backfill them
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 200ms}
workload: {writers: 2, readers: 1, objects: 16, think: 80ms, remove: 30 %, cas: 10 %}
settings: {osd_min_pg_log_entries: 2, mon_osd_down_out_interval: 2s, osd_heartbeat_interval: 100ms, osd_heartbeat_grace: 600ms}
faults:
  - {kind: out, every: 1s}
  - {kind: double, every: 2s}
  - {kind: delay, every: 2s}
  - {kind: wipe-last-replica, every: 6s}
seconds: 10
end: healed
