name: split-and-balance
about: a cluster grows from 3 to 12 OSDs; its PGs split and spread, and the balancer evens out the rest
# A cluster is full when its fullest OSD is. CRUSH places PGs pseudo-randomly, so with few PGs per OSD, the result is
# uneven.
#
# What to look at
#   - At 2 s, nine OSDs join. The bars differ, because 16 PGs are too few to spread evenly.
#   - Next, pg_num rises to 64, and each PG splits in place. Nothing is copied, so the bars do not change. The flag
#     norebalance holds this state for 4 s.
#   - Then the new PGs move to OSDs of their own, in steps. The line below the map shows the progress.
#   - Finally, the balancer moves single replicas until the bars line up. Each one is underlined. PGs this small all
#     count as 1 MiB, so it evens out their number.
#   - An OSD is killed during each of the last two stages, which only delays them.
cluster: {mons: 3, osds: 3, pg_num: 16}
settings: {target_max_misplaced_ratio: 15 %, balancer_interval: 1s} # faster than the defaults
workload: {writers: 2, readers: 1, objects: 128, think: 200ms}
steps:
  - {at: 2s, do: add, count: 3, host: 3}
  - {do: add, count: 2, host: 0}
  - {do: add, count: 2, host: 1}
  - {do: add, count: 2, host: 2}
  - {when: osd.11 up, do: wait}
  - {after: 2s, do: wait}
  - {when: all pgs clean, within: 60s, do: wait}
  - {after: 2s, do: flag, flag: norebalance, for: 4s}
  - {do: pool, pg_num: 64}
  - {after: 5s, do: kill, osd: 4, for: 1s}
  - {when: all pools resized, within: 120s, do: wait}
  - {when: all pgs clean, within: 60s, do: wait}
  - {after: 2s, do: balancer, to: on}
  - {after: 1s, do: kill, osd: 1, for: 1s}
  - {after: 2s, do: wait}
  - {when: balancer resting, within: 60s, do: check, that: pg 1.3f active}
seconds: 25
expect:
  - no gap over 8s
  - healthy within 20s
