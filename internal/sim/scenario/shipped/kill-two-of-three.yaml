name: kill-two-of-three
about: two of three replicas are down for a while; placement groups stop rather than serve from a single replica
# Each object has three replicas (size 3), and a placement group serves only while two of them are available (min_size
# 2). All three OSDs of this cluster hold every placement group, so when two OSDs crash, each group has one replica
# left.
#
# What to look at
#   - Between the crash and "marked down", client operations hang. osd.0 notices at once, since its connections are
#     refused, and reports both OSDs. But one reporter is not enough while another host has an OSD that could also
#     report (mon_osd_min_down_reporters), and each crashed OSD counts as a potential reporter for the other until it
#     has been silent for a few seconds. In flapping-osd, where one of five crashes, it is marked down within a tenth of
#     a second.
#   - Every placement group is then "undersized+degraded+peered": it has found its replicas and is waiting. It is not
#     "active", because a write stored on only one disk would be lost with that disk, and min_size forbids that.
#   - As soon as one OSD is back, there are two replicas, so the groups peer and serve again. The second OSD recovers in
#     the background.
#   - The waiting operations then complete. One ends as "unknown" only if its client has already given up.
cluster: {mons: 3, osds: 3, size: 3, min_size: 2, pg_num: 8}
workload: {writers: 2, readers: 2, objects: 16, think: 50ms}
steps:
  - {at: 4s, do: kill, osd: [1, 2]}
  - {when: osd.1 not up, do: wait}
  - {when: all pgs peered, within: 5s, do: wait}
  - {after: 3s, do: check, that: all pgs peered}
  - {after: 1s, do: start, osd: 1}
  - {when: all pgs active, within: 10s, do: wait}
  - {after: 3s, do: check, that: all pgs undersized}
  - {after: 1s, do: start, osd: 2}
seconds: 30
expect:
  - a gap over 3s
  - healthy within 10s
  - health says OSD_DOWN while osd.1 not up
  - health says PG_AVAILABILITY while all pgs not active
