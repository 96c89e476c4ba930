name: late-goodbye
about: shutdowns and boots reach the monitors late, while primaries are partitioned
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 3s}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
faults:
  - {kind: stop, every: 1s}
  - {kind: lag, every: 2s}
  - {kind: isolate-pair, every: 4s}
  - {kind: delay-primary, every: 4s}
seconds: 10
