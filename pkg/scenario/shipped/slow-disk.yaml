name: slow-disk
about: one disk takes 300 ms longer for every commit; its OSD is not down, and all writes wait for it until health reports it
# Replication waits for the slowest member: a write is acknowledged when the whole acting set has it on disk.
#
# What to look at
#   - The slow OSD is not marked down, since it still replies to pings in time.
#   - All placement groups stay active, but throughput falls by far more than one disk's share, since sooner or later
#     every client uses a group that includes osd.2 and waits there.
#   - After a few seconds a health check names the OSD, with its commit time and the median of the others
#     (OSD_SLOW_COMMIT). zeph osd ls shows the commit times of all OSDs.
#   - Making other OSDs primary (zeph osd primary-affinity osd.2 0) helps reads. Writes stay slow for as long as
#     the OSD is acting. Marking it out is not enough at first, because it keeps serving until its data has moved.
#   - The last steps therefore stop the OSD as well. That trades redundancy for speed: the PGs are degraded while the
#     other members copy its data to other OSDs.
cluster: {mons: 3, osds: 5, pg_num: 16}
workload: {writers: 4, readers: 2, objects: 32, think: 20ms}
steps:
  - {at: 4s, do: slow, osd: 2, by: 300ms}
  - {when: health OSD_SLOW_COMMIT, within: 15s, do: wait}
  - {do: check, that: osd.2 up}
  - {do: check, that: all pgs active}
  - {do: stop, osd: 2}
  - {do: out, osd: 2}
  - {when: all pgs clean, within: 40s, do: wait}
seconds: 40
expect:
  - available at least 95 %
  - no gap over 2s
  - healthy within 20s
