name: add-ten-osds
about: ten OSDs join a cluster of four; data moves to them, and clients hardly notice
# CRUSH computes where data lives. New OSDs change the result for their share of the data, and for little else.
#
# What to look at
#   - At 9 s, the old disks become as slow as hard disks, and the flag norebalance holds all data in place, so that
#     there is time to look.
#   - At 10 s, the OSDs join, and all PGs pause for a moment to peer. The new OSDs are 10 of 14, so about that share of
#     the replicas has to move.
#   - A PG that has yet to move is "misplaced". Its old OSDs keep serving, so no replica is missing.
#   - At 15 s, the flag is unset, and the new OSDs are filled (backfill). The objects are tiny, so that takes less than
#     a second. Then the old replicas are deleted.
cluster: {mons: 3, osds: 4, pg_num: 32}
settings: {osd_min_pg_log_entries: 2} # with longer logs the new OSDs would be recovered from logs, without backfill
workload: {writers: 4, readers: 2, objects: 160, think: 40ms}
steps:
  - {at: 9s, do: slow, on: all osds, by: 15ms} # as slow as hard disks
  - {do: flag, flag: norebalance, for: 6s} # the objects are so small that they would move before anyone could look
  - {at: 10s, do: add, count: 10}
  - {when: osd.13 up, within: 10s, do: wait}
  - {after: 1s, do: wait}
  - {when: all pgs clean, within: 60s, do: wait}
seconds: 30
expect:
  - available at least 80 %
  - no gap over 4s
  - healthy within 20s
