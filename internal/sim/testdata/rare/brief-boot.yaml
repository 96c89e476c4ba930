name: brief-boot
about: an OSD is marked up and down again in epochs that are trimmed before they reach it
cluster: {mons: 1, osds: 6, pg_num: 1}
workload: {writers: 1, think: 1s}
steps:
  - {at: 0s, do: out, osd: 0}
  - {at: 0s, do: stop, osd: 0}
  - {at: 1s, do: delay, on: osd.0, by: 300ms}
  - {at: 1s, do: start, osd: 0}
  - {when: osd.0 up, do: cut, on: osd.0, for: 10s}
  - {after: 0s, do: down, osd: 0}
  - {after: 0s, do: strike, random: remove-while-away}
seconds: 20
