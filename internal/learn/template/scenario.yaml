name: two-at-once
cluster:
  osds: 5
  pg_num: 8
  size: 3 # change this
  min_size: 2
workload: {writers: 1, readers: 1, objects: 8, think: 200ms}
steps:
  - {at: 1s, do: kill, on: 2 of pg 1.0}
seconds: 8
