name: paused-leader
about: the leading monitor is paused for ten seconds; another one takes over, and the old one must not reply with stale state
# A process that is stopped, swapped out or in a migrating virtual machine does not notice that time has passed.
#
# What to look at
#   - At 4 s, the leader is paused. The other two hear nothing from it, and elect a new one. Throughput does not change,
#     because reads and writes need no monitor.
#   - At 8 s, osd.2 crashes, and the new leader marks it down.
#   - At 14 s, the old leader resumes, and becomes a follower. Until it learns of the election, it can do no harm,
#     because it needs a majority for every change and every reply.
#   - At 20 s, the new leader is partitioned from the other monitors, and is replaced in the same way.
cluster: {mons: 3, osds: 5, pg_num: 16}
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: pause, on: the leader, for: 10s}
  - {at: 8s, do: kill, osd: 2, for: 4s}
  - {at: 20s, do: cut, on: the leader, from: all mons, for: 5s}
seconds: 32
expect:
  - available at least 85 %
  - no gap over 4s
  - healthy within 10s
