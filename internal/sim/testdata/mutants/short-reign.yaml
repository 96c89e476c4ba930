name: short-reign
about: a partitioned primary's successor shuts down before that primary's lease ends, and leaves the PG to a new member
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 2, min_size: 1, read_lease_interval: 10s}
workload: {writers: 1, readers: 2, objects: 4, think: 100ms}
steps:
  - {at: 2s, do: cut, on: primary of pg 1.0, from: [all mons, all osds]}
  - {do: out, on: primary of pg 1.0}
  - {after: 3s, do: stop, on: primary of pg 1.0}
  - {after: 10s, do: heal}
