name: slow-goodbye
about: a primary with a slow disk shuts down, and its successor serves while its lease is still valid
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 100ms}
steps:
  - {at: 1s, do: slow, on: primary of pg 1.0, by: 500ms}
  - {at: 1100ms, do: stop, on: primary of pg 1.0}
seconds: 4
