name: rack-loss
about: a rack loses power; the pool that spreads replicas over racks keeps serving, one that spreads them over hosts may not
# There are six hosts in three racks. In the pool "safe", no two replicas of an object are in the same rack
# (failure_domain: rack). In the pool "sorry", they are only on different hosts, and CRUSH may put two or all of them
# into one rack.
#
# What to look at
#   - Rack r1 contains hosts h1 and h4, with osd.1 and osd.4. With power: true, connections to them are not refused, so
#     the failure is detected only by their silence, after osd_heartbeat_grace.
#   - Placement groups of "safe" (1.0 to 1.7) have lost at most one replica. They are active+undersized+degraded and
#     keep serving.
#   - Groups of "sorry" (2.0 to 2.1f) that had two replicas in r1 are below min_size: "peered" until the rack is back.
#   - While a rack is down, "safe" cannot become clean, since there is no third rack for the third replica. With a
#     fourth rack, data would move there after mon_osd_down_out_interval.
cluster:
  mons: 3
  osds: 6
  hosts: 6
  racks: 3
  pools:
    - {name: safe, size: 3, min_size: 2, pg_num: 8, failure_domain: rack}
    # Enough that some have two replicas in one rack.
    - {name: sorry, size: 3, min_size: 2, pg_num: 32, failure_domain: host}
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: kill, rack: 1, power: true, for: 12s}
  - {when: osd.4 not up, within: 8s, do: wait}
  - {after: 3s, do: check, that: pg 1.0 active}
  - {do: check, that: pg 1.7 active}
  - {do: check, that: all pgs not active}
seconds: 26
expect:
  - a gap over 5s
  - healthy within 15s
  - health says PG_AVAILABILITY while osd.1 not up
