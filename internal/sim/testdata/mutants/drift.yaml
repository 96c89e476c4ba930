name: drift
about: clocks drift as much as the protocol allows, and leases are long
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2, read_lease_interval: 20s}
workload: {writers: 1, readers: 1, objects: 8, think: 1s}
steps:
  - {at: 2s, do: cut, on: primary of pg 1.0, for: 26s}
seconds: 32
end: healed
