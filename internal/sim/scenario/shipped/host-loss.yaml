name: host-loss
about: a host with hard disks dies under load; how long does recovery take, and what does it cost the clients?
# This study models hardware, so its times are predictions. To vary the recovery limit and the number of hosts, run
# zeph experiment host-loss --vary settings.osd_max_backfills=1,2,4,8 --vary cluster.hosts=6,12 --seeds 1-10 --out study
#
# What to look at
#   - At 10 s, host h1 dies. Its PGs are degraded, but recovery starts only at 15 s, when it is marked out.
#   - Recovery uses what the clients leave, so their throughput holds.
#   - Most degraded PGs wait for their turn. A higher osd_max_backfills shortens recovery until the disks are the limit,
#     but raises the clients' tail latency. With more hosts, each holds less of the data.
cluster: {osds: 12, hosts: 6, pg_num: 128}
hardware: {disk: hdd, nic: 10Gbit/s}
data: {objects: 2000, size: 4MiB}
workload: {size: 64KiB, reads: 70 %, arrivals: 100/s}
settings: {osd_max_backfills: 2}
steps:
  - {at: 10s, do: kill, host: h1}
  - {after: 5s, do: out, host: h1}
  - {when: clean, within: 1h, do: wait}
expect:
  - no gap over 5s
