name: stale-reader
about: a primary is partitioned together with clients that have the old map; it must not serve them stale values
# The reader and the primary both have the old map, and can reach each other. Meanwhile the other OSDs have a newer map
# and a new primary, and accept writes. If the old primary still served reads, the reader would get a value that has
# been overwritten.
#
# What to look at
#   - The primary of 1.0 is partitioned from all OSDs and monitors, but not from clients. Its replicas can no longer
#     renew its lease, and once the lease has expired (read_lease_interval, 800 ms), the primary serves no reads.
#   - The monitors mark it down. The new primary may serve only once every lease of the old one must have expired.
#     After the first partition they already have, since the grace period is longer than a lease. Otherwise the group
#     would be in the "wait" state, which is the price of reads that need only one OSD.
#   - The checker knows the times of all operations. A read that returned an old value after the next write was
#     acknowledged would be a violation ("not linearizable").
#   - Readers learn about new maps only from OSDs, so they wait for as long as they use the partitioned one.
cluster: {mons: 3, osds: 5, pg_num: 4}
workload: {writers: 3, readers: 4, objects: 48, think: 20ms}
steps:
  - {at: 4s, do: cut, on: primary of pg 1.0, for: 8s}
  - {at: 16s, do: cut, on: primary of pg 1.0, for: 8s}
  - {after: 100ms, do: kill, on: replicas of pg 1.0, for: 300ms}
seconds: 32
expect:
  - healthy within 10s
  - no gap over 8s
