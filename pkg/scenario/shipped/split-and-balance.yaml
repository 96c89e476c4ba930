name: split-and-balance
about: a cluster grows from 3 to 12 OSDs; its PGs split and spread, and the balancer evens out the rest
# A cluster is full when its fullest OSD is. CRUSH places PGs at random, so the fewer there are per OSD, the more uneven
# the result. Splitting makes the PGs smaller, and the balancer corrects what remains.
#
# What to look at
#   - The bar on each card compares the OSD's PGs with its share, which is the mark in the middle. After nine OSDs
#     have joined, 16 PGs are too few to spread evenly.
#   - When pg_num rises to 64, each cell divides twice in place. No object is copied, because children stay on their
#     parent's OSDs, so the bars do not change. The flag norebalance holds the pool in this state for a moment.
#   - Then pgp_num follows in steps, and CRUSH gives the children OSDs of their own. An OSD is killed on the way. The
#     line below the map shows the progress, and what the next step waits for.
#   - The balancer moves single replicas from the fullest OSDs to the emptiest, until the bars line up. A ring marks
#     each replica that it has placed (an upmap). On a real cluster, the cluster log has the reason for each move.
#   - The balancer compares bytes, but counts each PG as at least 1 MiB. These PGs are smaller, so here it evens out
#     their number.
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
