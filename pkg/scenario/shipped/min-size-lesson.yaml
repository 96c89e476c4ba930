name: min-size-lesson
about: an operator lowers min_size to unblock a pool; that works, but a single disk failure could then lose data
# Two of three replicas are down, and the pool is blocked (see kill-two-of-three). Many forums recommend this command:
# pool set sim min_size 1.
#
# What to look at
#   - It works at once. The map with the new min_size starts a new interval, and groups with one member become active.
#   - From then on, acknowledged writes have a single replica, and would be lost if osd.0 or its disk failed. No other
#     OSD has them, so placement groups would wait for osd.0 ("down", then "incomplete").
#   - Here the other OSDs come back first and recover what they missed, and then min_size is set back to 2. Use min_size
#     1 only for data that you can afford to lose.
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
