name: alone
about: one replica is enough to serve, and an OSD that has just served alone is permanently lost
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 2, min_size: 1, read_lease_interval: 300ms}
workload: {writers: 1, readers: 1, objects: 4, think: 1s}
settings: {mon_osd_down_out_interval: 60s, osd_heartbeat_interval: 200ms, osd_heartbeat_grace: 800ms}
faults:
  - {kind: double, every: 1s}
  - {kind: crash, every: 1s}
  - {kind: isolate, every: 3s}
seconds: 5
end: lost
heal: 30
