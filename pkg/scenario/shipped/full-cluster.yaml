name: full-cluster
about: a disk fills up; writes are rejected and reads continue until there is free space again
# On a completely full disk, an OSD could neither delete objects nor write the logs that recovery needs. A cluster
# therefore stops earlier: at nearfull (85 %) it warns, at backfillfull (90 %) no more data moves to the disk, and at
# full (95 %) clients may not write to any pool that has data there.
#
# What to look at
#   - One full OSD is enough. The "full" flag applies to the whole cluster, since CRUSH places objects without regard to
#     free space. Look for "flags: full" in the story.
#   - Placement groups stay active, and reads are served. Writes are rejected with an error that guarantees that nothing
#     happened, and "zeph sim run" counts them as "failed". (Ceph clients wait instead, unless they ask not to.)
#   - Deletes are allowed while the cluster is full. Otherwise it could never free any space.
cluster: {mons: 3, osds: 4, pg_num: 8}
workload: {writers: 2, readers: 2, objects: 200, think: 20ms}
steps:
  - {at: 8s, do: fill, osd: 1, to: 88 %, for: 8s}
  - {at: 20s, do: fill, osd: 1, to: 96 %, for: 8s}
seconds: 36
expect:
  - available at least 95 %
  - health says OSD_NEARFULL while osd.1 up
  - health says OSD_FULL while osd.1 up
  - healthy within 10s
