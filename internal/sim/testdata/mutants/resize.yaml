name: resize
about: min_size changes between the intervals that accepted writes and the peering that must identify them
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 1, read_lease_interval: 200ms}
workload: {writers: 2, readers: 1, objects: 6, think: 60ms}
settings: {mon_osd_down_out_interval: 3s}
faults:
  - {kind: pool, every: 1s}
  - {kind: crash-after-activation, every: 2s}
  - {kind: double, every: 2s}
  - {kind: out, every: 3s}
seconds: 10
end: healed
