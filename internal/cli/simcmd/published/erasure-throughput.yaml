name: erasure-throughput
about: published result; large reads and writes with 6+2 erasure coding, against three replicas
# Mark Nelson, "Ceph: A Journey to 1 TiB/s", ceph.io, January 2024, final table. With k: 6, the pool has 6+2 shards.
# zeph experiment erasure-throughput --vary workload.reads=100%,0% --vary cluster.k=0,6 --seeds 1 --out erasure
#
# From the report: NVMe drives, 20 Gbit/s of network for each drive, and requests of 4 MB.
# Assumed: the drives' speed, unlimited CPUs, and the numbers of PGs and of requests in flight.
# Changed: 10 hosts with one drive instead of 630 drives, and clients on hosts of their own.
#
# What to look at
#   - A write to 6+2 shards stores and sends less than a write to three replicas.
#   - In the report, a primary gathers the shards and sends the object on, which nearly doubles the traffic of a read.
#     Zeph's clients fetch the shards themselves, so its reads do not slow down.
cluster: {osds: 10, pg_num: 256, k: 0}
hardware: {disk: nvme, nic: 20Gbit/s, cpu: unlimited}
workload: {writers: 10, lanes: 8, think: 0s, size: 4MiB, reads: 100 %, objects: 2000, warmup: 200ms}
seconds: 1
