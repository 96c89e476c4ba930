name: one-osd
about: one of six OSDs dies
# This part is given. Do not change it.
cluster: {mons: 3, osds: 6, pg_num: 32} # 3 replicas on different hosts; a PG serves while it has 2
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: kill, osd: 3}
seconds: 14 # then osd.3 starts again
# Write at least three claims below, each on a line like this one:
#  - no gap over 10s
expect:
