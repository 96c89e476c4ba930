name: thundering-return
about: the power fails everywhere and returns; monitors, OSDs and many clients start at the same moment
# Restarting everything at once is the heaviest load that a cluster sees: monitors elect a leader, all OSDs boot, all
# placement groups peer, and all clients resend their requests.
#
# What to look at
#   - First the monitors elect a leader, which everything else depends on. Then the OSDs boot. There are few new maps,
#     since the monitors batch requests that arrive close together.
#   - A new primary may serve only when no old one can still hold a lease. Here all OSDs have restarted, which the
#     monitors know from their boot messages, so no primary waits. In stale-reader an OSD is partitioned instead, and
#     the others have to wait until its lease has expired.
#   - Acknowledged writes survive, since they are durable on all members; other writes may or may not. A client resends
#     the same request until it gives up, and at worst gets "unknown". The request is not executed twice, since the
#     placement group's log keeps the results.
cluster: {mons: 3, osds: 6, pg_num: 32}
workload: {writers: 10, readers: 10, objects: 64, think: 100ms}
steps:
  - {at: 5s, do: kill, on: "all mons, all osds", power: true}
  - {at: 8s, do: start, on: "all mons, all osds"}
  - {when: all pgs clean, within: 20s, do: wait}
seconds: 24
expect:
  - no gap over 15s
  - healthy within 10s
