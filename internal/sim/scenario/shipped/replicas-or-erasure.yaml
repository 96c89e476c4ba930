name: replicas-or-erasure
about: an OSD dies; three replicas are rebuilt by copying, but an erasure pool reads k shards for each one that it lost
# This study models hardware, so its times are predictions. By itself, it runs three replicas (k: 0). To compare them
# with 4+2 shards, run
# zeph experiment replicas-or-erasure --vary cluster.k=0,4 --seeds 1-10 --out study
#
# What to look at
#   - At 10 s, osd.1 dies, and at 15 s it is marked out. Each lost replica is copied from one other OSD.
#   - In the study, the erasure pool has half as many bytes to rebuild (recovered_bytes), but sends about four times as
#     many as it rebuilds (network_bytes).
#   - Its requests also keep more disks busy: a read of 64 KiB needs four instead of one, and a write six instead of
#     three. A write of less than a stripe (16 KiB) must read the old data first.
cluster: {osds: 12, hosts: 12, pg_num: 64, k: 0}
hardware: {disk: hdd, nic: 1Gbit/s, cpu: {cores: 2, message: 40us, throughput: 5GB/s, commit: 400us}}
data: {objects: 1000, size: 4MiB}
workload: {size: 64KiB, reads: 70 %, arrivals: 40/s}
steps:
  - {at: 10s, do: kill, osd: 1}
  - {after: 5s, do: out, osd: 1}
  - {when: clean, within: 1h, do: wait}
expect:
  - no gap over 5s
