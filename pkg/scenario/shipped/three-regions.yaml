name: three-regions
about: three regions 60 ms apart; one loses power, then another is partitioned, and each write pays for the distance
# This is the cluster of the lesson three-zones, with 60 ms between the sites instead of 2 ms. Heartbeats and leases
# keep their defaults. zeph sim run prints each pool's write latency, stalls and recovery traffic.
#
# What to look at
#   - A replicated write takes one round trip from the primary to the other regions, and another one if the client is
#     not in the primary's region. An erasure write that must first read the rest of its stripe takes one more.
#   - Distance alone marks no OSD down, and no lease expires: a lease of 800 ms is renewed every 200 ms.
#   - When z1 loses power, writes stall for longer than in three-zones. The grace period grows with the ping time, and
#     failure reports, the new map and each step of peering all cross between regions.
#   - When z1 returns, it recovers what it missed, including a 4 MiB object in each pool. Every object costs round
#     trips, so recovery takes over a second even though there is little data.
#   - When z2 is partitioned, the two regions that have a monitor quorum keep serving. The clients in z2 wait, even for
#     reads from a primary next to them, because its lease has expired.
cluster:
  mons: 3
  osds: 6
  zones: 3
  rtt: 60ms
  jitter: 2ms
  pools:
    - {name: replicated, size: 3, pg_num: 4, failure_domain: zone}
    - {name: ec-2-1, k: 2, size: 3, pg_num: 4, failure_domain: zone}
    - {name: ec-3-3, k: 3, size: 6, pg_num: 4, failure_domain: zone, per_zone: 2}
workload: {writers: 6, objects: 24, think: 150ms}
steps:
  - {at: 8s, do: kill, zone: z1, power: true}
  - {at: 14s, do: check, that: all pgs active}
  - {do: put, pool: replicated, object: big, bytes: 4194304}
  - {do: put, pool: ec-2-1, object: big, bytes: 4194304}
  - {do: put, pool: ec-3-3, object: big, bytes: 4194304}
  - {at: 18s, do: start, zone: z1}
  - {at: 29s, do: check, that: all pgs clean}
  - {at: 30s, do: cut, zone: z2}
  - {at: 37s, do: check, that: all pgs active}
  - {do: check, that: osd.2 not up}
  - {do: check, that: osd.0 up}
  - {at: 40s, do: heal, zone: z2}
seconds: 50
expect:
  - a gap over 1s
  - no gap over 6s
  - healthy within 10s
  - health says MON_DOWN while osd.1 not up
