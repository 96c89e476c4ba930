name: rack
about: a rack loses power
# Do not change this part.
cluster:
  mons: 3
  osds: 6 # osd.N is on host N; hosts 0 and 3 are in rack 0, 1 and 4 in rack 1, 2 and 5 in rack 2
  racks: 3
  pools:
    - {name: sim, pg_num: 32, failure_domain: rack} # 3 replicas in different racks; a PG needs 2 to serve I/O
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: kill, rack: 1, power: true}
seconds: 14 # then power is restored
# Write at least three claims below.
expect:
