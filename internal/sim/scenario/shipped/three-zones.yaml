name: three-zones
about: three zones 2 ms apart; one loses power, then another is partitioned, and writes resume within seconds
# Each zone has a monitor, two hosts and two clients. It holds one replica of the pool "replicated", one shard of
# "ec-2-1", and two shards of "ec-3-3".
#
# What to look at
#   - At 8 s, zone z1 loses power. All writes stall until its OSDs have been silent for about 2 s, and are marked down.
#   - The PGs stay degraded, because there is no fourth zone to recover to. "ec-2-1" has no spare shard left, whereas
#     "ec-3-3" has one.
#   - At 18 s, z1 returns, and recovers what it missed. "zeph sim run" prints each pool's recovery traffic and write
#     latency.
#   - At 30 s, z2 is partitioned. Each side misses the other, but only the side with two monitors can change the map.
#     The clients in z2 wait until 40 s, when the partition heals.
cluster:
  mons: 3
  osds: 6
  zones: 3
  rtt: 2ms
  jitter: 200us
  pools:
    - {name: replicated, size: 3, pg_num: 4, failure_domain: zone}
    - {name: ec-2-1, k: 2, size: 3, pg_num: 4, failure_domain: zone}
    - {name: ec-3-3, k: 3, size: 6, pg_num: 4, failure_domain: zone, per_zone: 2}
workload: {writers: 6, objects: 24, think: 300ms}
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
