name: bit-rot-hunt
about: blocks are silently corrupted; deep scrub finds them, and repair restores them from an intact replica
# Disks sometimes return wrong data without an error. Each block has a checksum, which every read verifies.
#
# What to look at
#   - At first nothing happens, since the corrupt block has not been read. If a client reads it from the primary, the
#     checksum does not match, and the primary fetches the data from another replica.
#   - A scrub compares only metadata, so it misses the corruption. A deep scrub reads all data; the placement group then
#     becomes "inconsistent", and health reports PG_DAMAGED. OSD_TOO_MANY_REPAIRS remains after the repair, since a disk
#     that has returned wrong data once will probably do so again.
#   - Repair trusts neither the primary nor the majority, but a replica whose checksums match.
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
