name: two-of-three
about: two of three OSDs die
# This part is given. Do not change it.
cluster: {mons: 3, osds: 3, pg_num: 8} # 3 replicas, so each OSD has everything; a PG serves while it has 2
workload: {writers: 2, readers: 2, objects: 16, think: 50ms}
steps:
  - {at: 4s, do: kill, osd: [1, 2]}
seconds: 14 # then both start again
# Write at least three claims below.
expect:
