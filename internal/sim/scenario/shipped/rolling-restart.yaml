name: rolling-restart
about: all OSDs are restarted one at a time, as for an upgrade; each shuts down cleanly, and the next one waits
# This is how to upgrade a cluster without interrupting clients.
#
# What to look at
#   - At 2 s, an operator sets the flag noout, so that no data moves however long a restart takes. It is a warning until
#     it is unset.
#   - From 3 s on, each OSD stops for a second. It tells the monitors first, so the next primary need not wait for its
#     leases to expire.
#   - PGs become degraded, but throughput holds. In flapping-osd, where the OSD is killed, clients stall.
#   - The next OSD stops only when all PGs are clean again. Otherwise a PG could lose two replicas, and fall below
#     min_size.
cluster: {mons: 3, osds: 5, pg_num: 16}
workload: {writers: 3, readers: 3, objects: 32, think: 50ms}
steps:
  - {at: 2s, do: flag, flag: noout}
  - {after: 1s, do: stop, osd: 0, for: 1s}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 1, for: 1s}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 2, for: 1s}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 3, for: 1s}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: stop, osd: 4, for: 1s}
  - {after: 2s, do: wait}
  - {when: all pgs clean, do: wait}
seconds: 30
expect:
  - no gap over 1s
  - available at least 90 %
  - healthy within 5s
