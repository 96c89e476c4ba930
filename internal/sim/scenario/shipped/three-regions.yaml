name: three-regions
about: three regions 60 ms apart; one loses power, then another is partitioned, and each write pays for the distance
# This is the cluster of three-zones, with 60 ms between the sites instead of 2 ms.
#
# What to look at
#   - A write takes a round trip from the primary to the other regions, and another if the client is elsewhere. "zeph
#     sim run" prints each pool's write latency.
#   - Distance alone marks no OSD down, and lets no lease expire.
#   - At 8 s, z1 loses power. Writes stall for longer than in three-zones, because the reports, the new map and peering
#     all cross between regions.
#   - At 18 s, z1 returns. There is little to recover, but every object costs round trips, so it takes over a second.
#   - At 30 s, z2 is partitioned. Its clients wait, even for a primary next to them, because its lease has expired.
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
