name: repairs
about: a replica's object is corrupted, and among so many objects no client touches it before the final repair
cluster: {mons: 1, osds: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 200, think: 500ms}
steps:
  - {at: 12s, do: rot, on: replicas of pg 1.0}
seconds: 13
end: healed
