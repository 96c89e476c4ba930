name: two-of-three
about: two of three OSDs die
# Do not change this part.
cluster: {mons: 3, osds: 3, pg_num: 8} # 3 replicas, so each OSD holds every object; a PG needs 2 to serve I/O
workload: {writers: 2, readers: 2, objects: 16, think: 50ms}
steps:
  - {at: 4s, do: kill, osd: [1, 2]}
seconds: 14 # then both restart
# Write at least three claims below.
expect:
