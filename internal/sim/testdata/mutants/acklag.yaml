name: acklag
about: lease acknowledgments are delayed and then dropped
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 1s}
workload: {writers: 2, readers: 3, lanes: 2, objects: 48, think: 100ms}
faults:
  - {kind: delay-lease-acks, every: 4s}
seconds: 16
end: healed
