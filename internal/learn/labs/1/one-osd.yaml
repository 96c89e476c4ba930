name: one-osd
about: one of six OSDs dies
# Do not change this part.
cluster: {mons: 3, osds: 6, pg_num: 32} # 3 replicas on different hosts; a PG needs 2 to serve I/O
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: kill, osd: 3}
seconds: 14 # then osd.3 restarts
# Write at least three claims below, one per line, like this:
#  - no gap over 10s
expect:
