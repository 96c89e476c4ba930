name: add-ten-osds
about: ten OSDs join a cluster of four; data moves to them, and clients hardly notice
# CRUSH computes where data lives. A new OSD changes the result for its share of the objects, and for few others.
#
# What to look at
#   - After ten OSDs have joined, placement groups become "remapped": the up set is where CRUSH places them now, while
#     the acting set has the data. The old members keep serving (pg_temp) while the new ones are filled ("backfilling"),
#     which is why all groups stay active although most of them move.
#   - An OSD takes part in only a few backfills at a time (osd_max_backfills). The other groups wait in "backfill_wait".
#   - Each map with new OSDs makes groups peer again, so the monitors batch OSDs that join at about the same time into
#     one map. With real processes, ten daemons take a few seconds to start and need a few maps.
#   - Real OSDs keep a thousand entries of each log, so there the new members receive everything from the logs, and the
#     state is "recovering" instead of "backfilling".
#   - Once the new members of a group have everything, a map removes its pg_temp and the old replicas are deleted. The
#     group is then active+clean.
cluster: {mons: 3, osds: 4, pg_num: 32}
settings: {osd_min_pg_log_entries: 2} # with longer logs the new OSDs would be recovered from logs, without backfill
workload: {writers: 4, readers: 2, objects: 160, think: 40ms}
steps:
  - {at: 9s, do: slow, on: all osds, by: 15ms} # as slow as hard disks, so that the backfill takes long enough to watch
  - {at: 10s, do: add, count: 10}
  - {when: osd.13 up, within: 10s, do: wait}
  - {after: 1s, do: wait}
  - {when: all pgs clean, within: 60s, do: wait}
seconds: 30
expect:
  - available at least 80 %
  - no gap over 4s
  - healthy within 20s
