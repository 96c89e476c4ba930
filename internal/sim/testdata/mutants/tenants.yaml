name: tenants
about: clients with limited caps try everything while their caps change and OSDs restart
swarm: true
cluster:
  mons: 3
  osds: 4
  hosts: 4
  pools:
    - {name: sim, pg_num: 1, size: 3, min_size: 2}
    - {name: sim2, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, tenants: 4, objects: 8, think: 50ms}
faults:
  - {kind: flap, every: 8s}
  - {kind: mon, every: 4s}
  - {kind: reset, every: 3s}
  - {kind: out, every: 4s}
seconds: 10
end: healed
