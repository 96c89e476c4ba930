name: rebuild-time
about: published result; a failed OSD is rebuilt faster in a larger cluster, until there are too few PGs
# Ceph's manual, "Placement Groups", section "Data durability". It reasons about this cluster, and measures nothing.
# zeph experiment rebuild-time --vary cluster.osds=10,20,40,200 --seeds 1-3 --out rebuild-time
#
# From the manual: 512 PGs, three replicas, one SSD per host, the network as the bottleneck, and the same amount of data
# on each OSD, however many there are.
# Assumed: 1Gbit/s, which makes the network the bottleneck, and no clients.
# Changed: each OSD holds 3 GiB instead of 1 TB.
#
# What to look at
#   - With twice the OSDs, twice as many share the work of copying the same amount of data.
#   - With 200 OSDs, the failed one has had only about eight large PGs, so most OSDs cannot help.
cluster: {osds: 10, pg_num: 512}
hardware: {disk: ssd, nic: 1Gbit/s}
data: {objects_per_osd: 256, size: 4MiB}
workload: {rate: 0}
steps:
  - {at: 1s, do: kill, osd: 1}
  - {after: 1s, do: out, osd: 1}
  - {when: clean, within: 1h, do: wait}
