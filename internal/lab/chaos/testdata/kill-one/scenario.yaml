name: kill-one
about: an OSD dies and comes back
cluster: {mons: 1, osds: 3, pg_num: 8}
workload: {writers: 2, readers: 2, objects: 4, think: 200ms, cas: 30 %, remove: 15 %}
steps:
  - {at: 1500ms, do: kill, osd: 1, for: 2s}
  - {when: osd.1 not up, within: 5s, do: wait}
seconds: 6
heal: 30
expect:
  - healthy within 30s
