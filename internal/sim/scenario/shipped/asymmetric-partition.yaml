name: asymmetric-partition
about: one OSD can receive messages but not send them; its peers report it, and it must stop serving
# A one-way partition is the hardest kind to detect. osd.0 receives its peers' pings, but they do not receive its
# replies.
#
# What to look at
#   - After osd_heartbeat_grace (2 s) its peers report it. The monitors mark it down once reports have come from at
#     least two hosts (mon_osd_min_down_reporters).
#   - osd.0 cannot renew its lease, since its requests do not reach its replicas. It therefore stops serving reads
#     before others take over, and no client reads a stale value. Ceph has had this rule since Octopus.
#   - The new map tells osd.0 that it is down. It tries to boot again, but its boot messages are lost too. When the
#     network heals, it comes back and recovers what it missed.
cluster: {mons: 3, osds: 5, pg_num: 16}
workload: {writers: 3, readers: 2, objects: 32, think: 50ms}
steps:
  - {at: 4s, do: cut, osd: 0, way: out, for: 10s}
  - {when: osd.0 not up, within: 6s, do: wait}
  - {after: 2s, do: check, that: all pgs active}
seconds: 24
expect:
  - no gap over 6s
  - available at least 75 %
  - health says OSD_DOWN while osd.0 not up
  - healthy within 10s
