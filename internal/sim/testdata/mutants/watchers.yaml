name: watchers
about: clients watch and notify while their sessions are reset
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, watchers: 2, objects: 2, think: 1s}
faults:
  - {kind: reset, every: 3s}
seconds: 6
end: healed
