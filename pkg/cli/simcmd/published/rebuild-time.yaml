name: rebuild-time
about: published result; the same data on more OSDs is rebuilt faster, until there are too few PGs
# Ceph's manual, "Placement Groups", section "Data durability". It reasons about this cluster, and measures nothing.
# zeph experiment rebuild-time --vary cluster.osds=10,20,40,200 --seeds 1-3 --out rebuild-time
#
# From the manual: 512 PGs, three replicas, one SSD per host, and the network as the bottleneck.
# Assumed: 1Gbit/s, which makes the network the bottleneck, and no clients.
# Changed: 32 GiB of data instead of terabytes.
#
# What to look at
#   - With twice the OSDs, a failed one has held half the data, and twice as many share the work.
#   - With 200 OSDs, the failed one has had only about eight PGs, so most OSDs cannot help.
cluster: {osds: 10, pg_num: 512}
hardware: {disk: ssd, nic: 1Gbit/s}
data: {objects: 8192, size: 4MiB}
workload: {rate: 0}
steps:
  - {at: 1s, do: kill, osd: 1}
  - {after: 1s, do: out, osd: 1}
  - {when: clean, within: 1h, do: wait}
