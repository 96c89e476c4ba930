name: pool
about: the cheapest pool that survives the given failures
cluster:
  # Change these three values.
  k: 0 # number of data shards; 0 for a replicated pool
  size: 3 # number of replicas, or of data and parity shards together
  min_size: 2 # how many of them must be available to serve clients
  # Do not change the rest.
  mons: 1
  osds: 8
  pg_num: 1
settings: {mon_osd_down_out_interval: 5s}
workload: {writers: 1, readers: 1, objects: 4, think: 400ms}
