name: bereaved
about: disks are wiped while the other OSDs with replicas are down
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 300ms}
workload: {writers: 2, readers: 1, objects: 8, think: 100ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: wipe-last-replica, every: 6s}
  - {kind: crash, every: 4s}
  - {kind: out, every: 3s}
seconds: 16
end: healed
