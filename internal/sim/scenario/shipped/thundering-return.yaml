name: thundering-return
about: all monitors and OSDs lose power, and then start at the same moment while many clients wait
# Nothing can start before the monitors have a leader, and no PG can serve before its OSDs have booted and peered.
#
# What to look at
#   - At 5 s, all monitors and OSDs lose power. The clients keep running, and wait.
#   - At 8 s, the power returns. The log shows the order: a leader, then the OSDs, then the PGs.
#   - No primary has to wait for an old lease to expire, because the monitors know that every OSD has restarted.
#   - Acknowledged writes survive, because they were on disk. The clients resend the others, and each PG's log keeps
#     them from being executed twice.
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
