name: min-size-lesson
about: an operator lowers min_size to unblock a pool; that works, but a single disk failure could then lose data
# A PG serves clients only while it has min_size replicas, here two. Lowering it is a tempting way to end an outage.
#
# What to look at
#   - At 4 s, two of the three OSDs are killed, and all PGs stop.
#   - At 10 s, the operator sets min_size to 1, and the PGs serve again at once.
#   - Each new write is now only on osd.0, and would be lost with that disk.
#   - At 14 s, the other OSDs return and catch up, and min_size goes back to 2. That was luck: use 1 only for data that
#     you can afford to lose.
cluster: {mons: 3, osds: 3, size: 3, min_size: 2, pg_num: 8}
workload: {writers: 2, readers: 1, objects: 16, think: 50ms}
steps:
  - {at: 4s, do: kill, osd: [1, 2]}
  - {at: 9s, do: check, that: all pgs not active}
  - {at: 10s, do: pool, min_size: 1}
  - {when: all pgs active, within: 10s, do: wait}
  - {after: 4s, do: start, osd: [1, 2]}
  - {when: all pgs clean, within: 20s, do: pool, min_size: 2}
seconds: 30
expect:
  - a gap over 4s
  - healthy within 10s
