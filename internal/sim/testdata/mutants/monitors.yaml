name: monitors
about: monitors crash, pause and lag, while OSDs flap
swarm: true
cluster: {mons: 3, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 2, objects: 6, think: 50ms}
faults:
  - {kind: mon, every: 2s}
  - {kind: flap, every: 3s}
  - {kind: refuse, every: 5s}
  - {kind: out, every: 2s}
  - {kind: pause, every: 5s}
  - {kind: transfer, every: 5s}
seconds: 20
end: healed
