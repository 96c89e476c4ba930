name: full-cluster
about: a disk fills up; writes stop until there is free space again, but reads still work
# On a completely full disk, an OSD could not even delete objects. A cluster therefore warns at 85 % (nearfull), and
# stops writes at 95 % (full).
#
# What to look at
#   - At 8 s, osd.1 is 88 % full. A large disk would only cause a warning, but this one is so tiny that a few writes can
#     use up the rest. The OSD rejects them, and may even have to restart.
#   - At 20 s, it is 96 % full. That stops writes in the whole cluster, because CRUSH places objects without regard to
#     free space.
#   - The PGs stay active, and reads and deletes still work. Throughput falls to zero all the same, because even the
#     readers write now and then, and wait.
#   - At 28 s, there is space again, and the writes continue.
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
