name: erasure-coding
about: a 4+2 pool loses two OSDs and still has all its data; with a third one down, it cannot read it
# Each object is split into four data shards, numbered 1 to 4, and two parity shards, 5p and 6p. Any four of the
# six are enough to compute the others. The pool survives the loss of two OSDs, like three replicas, in half the space.
#
# What to look at
#   - Each cell shows which shard of a PG the OSD holds. Select a PG to see its shards in order.
#   - With osd.1 stopped, clients are still served. Select a PG that is missing a data shard: its primary fetches parity
#     in place of that shard, and decodes the missing bytes. This is a degraded read.
#   - With osd.2 stopped too, four shards are left. No data is lost, but clients wait: min_size is 5, because a write
#     stored on only four shards would not survive another failure. A spare host would now rebuild a shard, but this
#     cluster has none, so the operator lowers min_size to 4 and accepts the risk.
#   - With osd.3 stopped as well, three shards are left. No setting helps, because three shards cannot be decoded.
#   - When osd.3 returns, the PGs serve again. Then osd.1 and osd.2 return, and each shard that they missed is computed
#     from four others.
cluster: {mons: 3, osds: 6, k: 4, size: 6, pg_num: 4}
workload: {writers: 1, readers: 2, objects: 12, think: 200ms}
steps:
  - {at: 4s, do: stop, osd: 1}
  - {at: 9s, do: check, that: all pgs active}
  - {at: 10s, do: stop, osd: 2}
  - {at: 13s, do: check, that: all pgs peered}
  - {at: 14s, do: pool, min_size: 4}
  - {at: 19s, do: check, that: all pgs active}
  - {at: 20s, do: stop, osd: 3}
  - {at: 24s, do: check, that: all pgs not active}
  - {at: 25s, do: start, osd: 3}
  - {when: all pgs active, within: 10s, do: wait}
  - {after: 2s, do: start, osd: [1, 2]}
  - {when: all pgs clean, within: 20s, do: pool, min_size: 5}
seconds: 34
expect:
  - a gap over 3s
  - healthy within 10s
  - health says PG_AVAILABILITY while osd.3 not up
