name: slow-disk
about: one disk takes 300 ms longer for every commit; its OSD is not down, and all writes wait for it until health reports it
# Replication waits for the slowest member: a write is acknowledged when the whole acting set has it on disk.
#
# What to look at
#   - No OSD is marked down, since the slow one still replies to pings in time.
#   - All placement groups stay active, but throughput falls by far more than one disk's share, since sooner or later
#     every client uses a group that includes osd.2 and waits there.
#   - After a few seconds a health check names the OSD, with its commit time and the median of the others
#     (OSD_SLOW_COMMIT). zeph osd ls shows the commit times of all OSDs.
#   - Making other OSDs primary (zeph osd primary-affinity osd.2 0) helps reads. Writes stay slow until the OSD is
#     marked out, as in the last steps, and its data has moved. It keeps acting until then, so no PG is degraded.
cluster: {mons: 3, osds: 5, pg_num: 16}
workload: {writers: 4, readers: 2, objects: 32, think: 20ms}
steps:
  - {at: 4s, do: slow, osd: 2, by: 300ms}
  - {when: health OSD_SLOW_COMMIT, within: 15s, do: wait}
  - {do: check, that: osd.2 up}
  - {do: check, that: all pgs active}
  - {do: out, osd: 2}
  - {when: all pgs clean, within: 40s, do: wait}
seconds: 40
expect:
  - available at least 95 %
  - no gap over 2s
  - healthy within 20s
