name: strays
about: a PG with two replicas keeps moving while its members crash, so that strays often hold one of the two
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 2, size: 2, min_size: 2}
workload: {writers: 2, readers: 1, objects: 16, think: 200ms}
faults:
  - {kind: out, every: 1s}
  - {kind: crash, every: 1s}
seconds: 6
end: healed
