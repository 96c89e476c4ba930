name: no-room
about: replicas are on their way to an OSD whose disk is too full, so the balancer redirects them
cluster: {mons: 1, osds: 6, pg_num: 8}
data: {objects: 64, size: 64KiB}
settings: {balancer_interval: 2s}
workload: {writers: 1, think: 500ms}
faults: [{kind: balance, every: 4s}]
steps:
  - {at: 0s, do: balancer, to: "on"}
  - {at: 1s, do: fill, on: [osd.2, osd.3, osd.4, osd.5], to: 10, for: 8s}
  - {at: 1s, do: fill, osd: 1, to: 92, for: 8s}
  - {at: 4s, do: out, osd: 0}
seconds: 10
