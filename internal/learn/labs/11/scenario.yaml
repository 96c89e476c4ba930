name: recovery-speed
about: a hard disk dies while clients read
# Do not change this part.
cluster: {mons: 1, osds: 6, pg_num: 32} # 3 replicas
hardware: {disk: hdd, nic: 10Gbit/s}
data: {objects: 240, size: 4MiB}
workload: {size: 64KiB, reads: 100 %, arrivals: 120/s}
steps:
  - {at: 1s, do: kill, osd: 1}
  - {after: 2s, do: out, osd: 1}
  - {when: clean, within: 10m, do: wait}
# Change these two settings.
settings:
  osd_max_backfills: 8 # PGs that an OSD recovers at the same time: 1, 2, 4, 8 or 16
  osd_recovery_max_bytes: 8M # bytes per second while clients are active: 4M, 8M, 16M, 32M or 64M
