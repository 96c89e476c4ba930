name: scrubs
about: blocks are corrupted, and operators scrub and repair
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 2, objects: 8, think: 300ms}
faults:
  - {kind: rot, every: 1s}
  - {kind: scrub, every: 800ms}
  - {kind: flap, every: 5s}
seconds: 12
end: healed
