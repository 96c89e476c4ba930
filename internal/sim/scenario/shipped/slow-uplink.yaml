name: slow-uplink
about: a host dies in a cluster whose racks have thin uplinks, which recovery and the clients have to share
# This study models hardware, so its times are predictions. To find the rate at which the uplink stops mattering, run
# zeph experiment slow-uplink --vary hardware.uplink=500Mbit/s,1Gbit/s,2Gbit/s,10Gbit/s --seeds 1-10 --out study
#
# What to look at
#   - At 10 s, host h1 dies, and at 15 s it is marked out. Each rack holds one replica, so all that h1 held must enter
#     its rack r1 from the other two.
#   - The disks are SSDs, but recovery cannot be faster than the uplink into r1: 500 Mbit/s, or 60 MiB/s. Every write
#     sends a replica through it too.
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
