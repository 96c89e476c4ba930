name: handover
about: the primary changes twice while the first one's lease is still valid
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 4s}
workload: {writers: 2, readers: 3, lanes: 2, objects: 48, think: 100ms}
faults:
  - {kind: alternate-primaries, every: 5s}
  - {kind: isolate-pair, every: 5s}
  - {kind: replace-acting-set, every: 6s}
  - {kind: delay-lease-acks, every: 6s}
seconds: 20
end: healed
