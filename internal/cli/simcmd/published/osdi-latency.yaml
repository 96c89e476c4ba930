name: osdi-latency
about: published result; the latency of a large write with one replica and with three
# Weil et al., "Ceph: A Scalable, High-Performance Distributed File System", OSDI 2006, section 6.1.2.
# zeph experiment osdi-latency --vary cluster.size=1,3 --seeds 1-3 --out osdi-latency
#
# From the paper: disks that write 58 MB/s, and a single writer of 1 MB.
# Assumed: the network, the disks' other figures, and the numbers of OSDs and PGs.
#
# What to look at
#   - The paper's prototype acknowledged a write once it was in memory (section 5.3), whereas Zeph waits for the disks.
cluster: {osds: 14, pg_num: 64, size: 3, min_size: 1}
hardware: {disk: {preset: hdd, read: 58MB/s, write: 58MB/s}, nic: 1Gbit/s}
workload: {writers: 1, think: 0s, size: 1MiB, reads: 0 %}
seconds: 10
