name: lost-quorum
about: two of three monitors crash; clients read and write, but no map can change, and a crashed OSD stays "up"
# Monitors agree by majority. Without a majority there is no new map: no OSD can be marked down, in or out, and no pool
# can be created. Clients and OSDs continue to use the current map, for which they need no monitor.
#
# What to look at
#   - After the monitors crash, all placement groups stay active, since data never passes through the monitors.
#   - Then osd.4 crashes. Its peers notice at once, but their reports reach no leader, so its placement groups stall.
#     They must not continue without it, since only a new map can say that its replica no longer counts. This is the
#     price of safety.
#   - When the second monitor is back, the two elect a leader, receive the reports and mark osd.4 down, and everything
#     serves again. Until then there is no health status to see, since no monitor responds.
cluster: {mons: 3, osds: 5, pg_num: 32} # enough that osd.4 is primary of at least one
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: kill, mon: [b, c]}
  - {at: 9s, do: check, that: all pgs active}
  - {at: 10s, do: kill, osd: 4}
  - {at: 16s, do: check, that: osd.4 up}
  - {do: check, that: all pgs not active}
  - {at: 17s, do: start, mon: b}
  - {when: osd.4 not up, within: 15s, do: wait}
  - {when: all pgs active, within: 10s, do: start, osd: 4}
seconds: 40
expect:
  - a gap over 5s
  - healthy within 15s
