name: paused-leader
about: the leading monitor is paused for ten seconds; another one takes over, and the old one must not reply with stale state
# A process that is stopped (SIGSTOP) or swapped out, or whose virtual machine is moved, does not notice that time has passed.
#
# What to look at
#   - The other monitors hear nothing from the leader and elect a new one. Client reads and writes continue, since OSDs
#     do not need a monitor for them.
#   - When the old leader resumes, it briefly believes that it is still the leader. Its proposals are rejected, since a
#     majority knows a newer term. Before it serves a query, it must confirm its leadership by committing a log entry
#     that it proposed after the query arrived.
#   - The OSD that crashes in the meantime is reported to the new leader.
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
