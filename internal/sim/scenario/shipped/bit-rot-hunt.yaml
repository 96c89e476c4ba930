name: bit-rot-hunt
about: blocks are silently corrupted; deep scrub finds them, and repair restores them from an intact replica
# Disks sometimes return wrong data without an error. Each block therefore has a checksum, which every read verifies.
#
# What to look at
#   - At 6 s, a block on osd.1 is corrupted. Nothing shows until it is read.
#   - At 7 s, a deep scrub reads all data, and its PG becomes inconsistent. Clients still get correct data from an
#     intact replica.
#   - At 12 s, a repair restores the block. It trusts neither the primary nor the majority, but a replica whose
#     checksums match.
#   - The warning about osd.1 remains (OSD_TOO_MANY_REPAIRS), because such a disk will probably fail again. From 20 s
#     on, the same happens to osd.3.
cluster: {mons: 3, osds: 5, pg_num: 8}
workload: {writers: 2, readers: 1, objects: 40, think: 400ms}
steps:
  - {at: 6s, do: rot, osd: 1}
  - {at: 7s, do: scrub, on: all pgs, deep: true}
  - {at: 12s, do: repair, on: all pgs}
  - {at: 20s, do: rot, osd: 3}
  - {at: 21s, do: scrub, on: all pgs, deep: true}
  - {at: 26s, do: repair, on: all pgs}
seconds: 34
expect:
  - available at least 99 %
  - health says PG_DAMAGED while osd.1 up
  - health says OSD_TOO_MANY_REPAIRS while osd.1 up
  - healthy within 10s
