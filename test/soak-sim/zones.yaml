name: zones
about: three distant zones with replicated and erasure pools, under faults of every kind
# The seed picks the faults and the timeouts. Whole zones lose power and are partitioned in every run.
swarm: true
cluster:
  mons: 3
  osds: 6
  zones: 3
  rtt: 60ms
  jitter: 20ms
  links:
    - {between: [z0, z1], rtt: 2ms}
    - {between: [z1, z2], rtt: 150ms}
  pools:
    - {name: replicated, size: 3, pg_num: 2, failure_domain: zone}
    - {name: erasure, k: 3, size: 6, pg_num: 1, failure_domain: zone, per_zone: 2}
workload: {writers: 3, readers: 3, objects: 8, think: 300ms}
seconds: 20
