name: replicas-or-erasure
about: an OSD dies; three replicas are rebuilt by copying, but an erasure pool reads k shards for each one that it lost
# This is a study: it has hardware, so its times are predictions. With k: 0, the pool has three replicas, and with k: 4
# it has 4+2 shards. Compare them with
# zeph experiment replicas-or-erasure --vary cluster.k=0,4 --seeds 1-10 --out study
#
# What to look at
#   - The erasure pool stores half as much, so it has fewer bytes to rebuild (recovered_bytes), but it sends about four
#     times as many as it rebuilds (network_bytes).
#   - A request of 64 KiB keeps more disks busy: a read needs four instead of one, and a write six instead of three.
#   - A write of less than a stripe (16 KiB) must also read the old data first. Add --vary workload.size=4KiB,64KiB.
cluster: {osds: 12, hosts: 12, pg_num: 64, k: 0}
hardware: {disk: hdd, nic: 1Gbit/s}
data: {objects: 1000, size: 4MiB}
workload: {size: 64KiB, reads: 70 %, arrivals: 40/s}
steps:
  - {at: 10s, do: kill, osd: 1}
  - {after: 5s, do: out, osd: 1}
  - {when: clean, within: 1h, do: wait}
expect:
  - no gap over 5s
