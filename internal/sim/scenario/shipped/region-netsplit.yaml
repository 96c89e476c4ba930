name: region-netsplit
about: two regions cannot reach each other, but both reach the third; two settings decide which one gives way
# With the default settings, z0 and z1 would keep reporting each other and rejoining. Here, z0 has the shortest
# heartbeat grace period.
#
# What to look at
#   - At 4 s, z0 and z1 lose contact. z0 reports z1 first, and once the OSDs of z1 are down, their own reports no longer
#     count.
#   - They stay down, because they reach only half of their peers, and osd_heartbeat_min_healthy_ratio demands 90 %.
#   - All PGs serve from z0 and z2, but the client in z1 can reach only the primaries in z2. The link is repaired at
#     30 s.
#   - The price is slower detection if z0 itself fails, because the others wait 7 s or more to report it.
cluster:
  mons: 3
  osds: 6
  zones: 3
  rtt: 60ms
  jitter: 10ms
  links:
    - {between: [z0, z1], rtt: 150ms}
  pools:
    - {name: replicated, size: 3, pg_num: 16, failure_domain: zone}
settings: {zone_graces: [2s, 7s, 12s], osd_heartbeat_min_healthy_ratio: 90 %}
workload: {writers: 3, objects: 24, think: 300ms}
steps:
  - {at: 4s, do: cut, zone: z0, from: zone z1}
  - {at: 22s, do: check, that: osd.0 up}
  - {do: check, that: osd.1 not up}
  - {do: check, that: all pgs active}
  - {at: 29s, do: check, that: osd.1 not up}
  - {at: 30s, do: heal, zone: z0}
seconds: 38
expect:
  - a gap over 1s
  - no gap over 12s
  - healthy within 15s
  - health says OSD_DOWN while osd.1 not up
