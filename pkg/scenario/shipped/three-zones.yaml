name: three-zones
about: three zones 2 ms apart; one loses power, then another is partitioned, and writes resume within seconds
# Each zone has a monitor, two hosts and two clients. Three pools survive the loss of a zone: "replicated" keeps one
# replica in each zone, "ec-2-1" one shard of a 2+1 code, and "ec-3-3" two shards of a 3+3 code. They store 3, 1.5 and 2
# bytes for each byte written. zeph sim run prints each pool's write latency, stalls and recovery traffic.
#
# What to look at
#   - Zone z1 loses power, so nothing refuses connections. Every PG has a member there, and all writes stall until its
#     OSDs have been silent for osd_heartbeat_grace. The other two monitors still form a quorum.
#   - While z1 is down, the PGs are active+undersized+degraded, because there is no fourth zone to recover to. "ec-2-1"
#     now acknowledges writes without any redundancy, whereas "ec-3-3" still has one shard to spare.
#   - Each pool gets a 4 MiB object that z1 misses. When z1 returns, replication sends it one copy. An erasure pool
#     rebuilds only z1's shards, but must read k shards to compute them, so it saves no traffic.
#   - Then z2 is partitioned. Its OSDs report all the others as failed, but its monitor has no quorum, so only z2's OSDs
#     are marked down. Their leases expire, and z2's clients wait until the partition heals.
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
