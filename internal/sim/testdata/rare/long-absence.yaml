name: long-absence
about: a pool is removed while an OSD is away for longer than the monitors keep maps, and then the monitors are lost
cluster: {mons: 1, osds: 6, pg_num: 4}
workload: {writers: 1, think: 500ms}
steps:
  - {at: 0s, do: strike, random: remove-while-away}
  - {at: 7s, do: kill, osd: 0}
  - {at: 7s, do: out, osd: 0}
  - {at: 8s, do: strike, random: remove-while-away}
  - {at: 15s, do: strike, random: recover-from-osds}
seconds: 18
