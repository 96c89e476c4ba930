name: mclock
about: published result; how three recovery profiles share hard disks between clients and a backfill
# Ceph's developer manual, "QoS Study with mClock and WPQ Schedulers", the results for HDDs with WAL and DB.
# zeph experiment mclock --vary settings.osd_recovery_profile=clients,balanced,recovery --seeds 1-3 --out mclock
#
# From the study: four OSDs with three replicas, 340 random writes a second, a pool for the client and another with
# objects of 4 MiB to backfill, and no limit on concurrent backfills.
# Assumed: the client is the study's baseline one, with 64 random writes of 4 KiB in flight. The sizes of its data
# and of the pools are not given.
# Changed: 1,000 objects instead of 5,000, and the fourth OSD is new instead of returning.
#
# What to look at
#   - The client's rate during recovery, and recovered_bytes divided by recovery_seconds.
#   - Zeph's profiles divide a disk's time. They are not mClock's reservations, weights and limits.
cluster:
  osds: 3
  pools: [{name: client, pg_num: 32}, {name: recovery, pg_num: 32}]
hardware: {disk: {preset: hdd, write_iops: 340}}
settings: {osd_max_backfills: 1000}
workloads:
  - {pool: client, data: {objects: 64, size: 4MiB}, writers: 1, lanes: 64, think: 0s, size: 4KiB, reads: 0 %}
  - {pool: recovery, data: {objects: 1000, size: 4MiB}, writers: 0, readers: 0}
steps:
  - {at: 5s, do: add, count: 1}
  - {when: clean, within: 1h, do: wait}
