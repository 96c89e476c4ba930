name: flapping-osd
about: an OSD crashes and restarts repeatedly; PGs peer twice each time, and noout keeps the data in place
# An OSD that restarts over and over is worse than one that is gone: each time it goes down, and each time it comes up,
# all of its placement groups start a new interval and peer again.
#
# What to look at
#   - Each round produces two maps: "marked down", then "marked up". The groups whose primary it was do not serve from
#     the crash until peering completes. Groups in which it is only a replica pause more briefly, since a write needs
#     every member of the acting set until the map removes that OSD.
#   - "down" is not "out". Data moves only after mon_osd_down_out_interval, which is 3 s here and one minute by
#     default. The noout flag prevents it altogether: set it before maintenance, and check that no OSD goes out.
#   - The logs of its placement groups say which objects the OSD missed. Only those are copied, which is over too
#     quickly to be seen here.
cluster: {mons: 3, osds: 5, pg_num: 16}
settings: {mon_osd_down_out_interval: 3s}
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 1s, do: flag, flag: noout}
  - {at: 3s, do: kill, osd: 3, for: 1s}
  - {at: 6s, do: kill, osd: 3, for: 500ms}
  - {at: 9s, do: kill, osd: 3, for: 200ms}
  - {at: 12s, do: kill, osd: 3, for: 5s}
  - {at: 16s, do: check, that: osd.3 in}
seconds: 22
expect:
  - available at least 75 %
  - no gap over 3s
  - health says OSD_DOWN while osd.3 not up
  - health says OSDMAP_FLAGS while osd.3 in
  - healthy within 10s
