name: slow-uplink
about: a host dies in a cluster whose racks have thin uplinks, which recovery and the clients have to share
# This is a study: it has hardware, so its times are predictions. Find out from which rate on the uplink no longer
# matters with
# zeph experiment slow-uplink --vary hardware.uplink=500Mbit/s,1Gbit/s,2Gbit/s,10Gbit/s --seeds 1-10 --out study
#
# What to look at
#   - Each rack holds one replica, so all that host h1 held must enter its rack r1 from the other two.
#   - The bottleneck is the uplink into r1. Every write also sends a replica through it, so writes slow down more than
#     reads.
#   - Heartbeats get their share of a full link, so no healthy OSD is marked down.
cluster:
  osds: 12
  hosts: 12
  racks: 3
  pools: [{pg_num: 128, failure_domain: rack}]
hardware: {disk: ssd, nic: 10Gbit/s, uplink: 500Mbit/s}
data: {objects: 2000, size: 4MiB}
workload: {size: 256KiB, reads: 70 %, arrivals: 100/s}
settings: {osd_max_backfills: 8}
steps:
  - {at: 10s, do: kill, host: h1}
  - {after: 5s, do: out, host: h1}
  - {when: clean, within: 1h, do: wait}
expect:
  - no gap over 5s
