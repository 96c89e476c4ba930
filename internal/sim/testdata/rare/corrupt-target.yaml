name: corrupt-target
about: keys are corrupted on OSDs that are then backfilled or scrubbed in small steps
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 0, objects: 24, think: 50ms}
faults:
  - {kind: backlog, every: 3s}
  - {kind: rot, every: 200ms}
  - {kind: scrub, every: 1s}
seconds: 8
