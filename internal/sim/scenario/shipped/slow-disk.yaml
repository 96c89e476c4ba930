name: slow-disk
about: one disk takes 300 ms longer for every commit; its OSD is not down, but it holds up all clients
# A write is acknowledged when all of its replicas are on disk, so it waits for the slowest one.
#
# What to look at
#   - At 4 s, the disk of osd.2 slows down. It still replies to pings, so it stays up, and its PGs stay active.
#   - Throughput falls to about a tenth, although four of five disks are fine. Every client soon writes to a PG on
#     osd.2, and waits there.
#   - After some seconds, the health check OSD_SLOW_COMMIT names the OSD, and an operator marks it out.
#   - Its PGs pause to peer, and then move. osd.2 keeps its replicas until they are copied, so no PG is degraded. Then
#     throughput returns.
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
