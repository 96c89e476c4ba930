name: slow-goodbye
about: a primary shuts down, and its successor serves while it still waits for the monitors' reply
cluster: {mons: 1, osds: 3, pg_num: 1, read_lease_interval: 5s}
workload: {writers: 1, think: 100ms}
steps:
  - {at: 1s, do: delay, on: primary of pg 1.0, from: all mons, way: in, by: 2s, for: 2s}
  - {at: 1100ms, do: stop, on: primary of pg 1.0}
seconds: 5
