name: rolling-restart
about: all OSDs are restarted one at a time, as for an upgrade; each shuts down cleanly, and the next one waits
# This is how to upgrade a cluster without interrupting clients: one OSD at a time, and the next one only after all
# placement groups are clean again.
#
# What to look at
#   - "stop" is SIGTERM. The OSD stops serving and tells the monitors. They mark it down at once, and the next primary
#     does not have to wait for old leases to expire. Compare the gaps with flapping-osd, where processes are killed.
#   - The noout flag is set throughout, so that no data moves however long a restart takes.
#   - The important rule is "when: all pgs clean". Without it, two OSDs of one placement group could be down at the same
#     time, and the group would fall below min_size.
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
