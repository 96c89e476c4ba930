name: osdi-replication
about: published result; with a fixed number of disks, n replicas divide the write throughput by n
# Weil et al., "Ceph: A Scalable, High-Performance Distributed File System", OSDI 2006, section 6.1.1 and figure 5.
# zeph experiment osdi-replication --vary cluster.size=1,2,3 --seeds 1-3 --out osdi-replication
#
# From the paper: 14 OSDs whose disks write 58 MB/s, 20 client hosts, and its largest write size.
# Assumed: the network, the disks' other figures, and the number of PGs.
# Changed: 100 writes in flight instead of 400, whose queues would need a much longer run.
#
# What to look at
#   - The throughput per disk is the rate, times 4 MiB, times the replicas, divided by 14.
cluster: {osds: 14, pg_num: 512, size: 3, min_size: 1}
hardware: {disk: {preset: hdd, read: 58MB/s, write: 58MB/s}, nic: 1Gbit/s}
workload: {writers: 20, lanes: 5, think: 0s, size: 4MiB, reads: 0 %, objects: 20000, warmup: 5s}
seconds: 45
