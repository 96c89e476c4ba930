name: misled
about: an OSD that has missed epochs is the only one to reach monitors that have lost them too
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 300ms}
steps:
  - {at: 200ms, do: stop, osd: 0}
  - {at: 2s, do: flag, flag: noscrub}
  - {at: 3s, do: cut, on: [osd.1, osd.2], for: 10s}
  - {at: 3s, do: strike, random: restore-monitors}
  - {at: 6s, do: start, osd: 0}
seconds: 14
