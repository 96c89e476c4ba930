name: orphans
about: the same as bereft with four placement groups, which raise up_thru for each other
# Runs are short, since only the moment when the OSD is lost matters.
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 4, size: 3, min_size: 2, read_lease_interval: 300ms}
workload: {writers: 2, readers: 1, objects: 6, think: 100ms}
settings: {mon_osd_down_out_interval: 3s, osd_heartbeat_interval: 200ms, osd_heartbeat_grace: 800ms}
faults:
  - {kind: double, every: 1s}
  - {kind: crash-after-activation, every: 2s}
  - {kind: crash, every: 2s}
  - {kind: isolate, every: 3s}
seconds: 5
end: lost
heal: 30
