name: lost-write
about: an operator lowers min_size, and a disk fails
# Do not change this part.
cluster: {mons: 3, osds: 3, pg_num: 8, size: 3, min_size: 2} # 3 OSDs and 3 replicas, so each OSD holds every object
workload: {writers: 3, readers: 1, objects: 16, think: 50ms}
seconds: 30 # then everything that is down restarts
# Write at most six steps below, one per line, like the first one:
steps:
  - {at: 4s, do: kill, osd: [1, 2]} # now the pool is stuck
