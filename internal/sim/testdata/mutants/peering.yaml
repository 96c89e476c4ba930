name: peering
about: primaries change quickly, and members crash and come right back
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 3, readers: 2, objects: 8, think: 50ms}
settings: {mon_osd_down_out_interval: 3s}
faults:
  - {kind: isolate, every: 6s}
  - {kind: crash-successors, every: 6s}
  - {kind: crash-after-activation, every: 6s}
  - {kind: flap, every: 4s}
  - {kind: double, every: 5s}
  - {kind: out, every: 4s}
seconds: 20
end: healed
