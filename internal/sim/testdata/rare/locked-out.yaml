name: locked-out
about: a disk is replaced, and then the monitors are recovered without its key
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, tenants: 1, think: 300ms}
steps:
  - {at: 500ms, do: lose, osd: 0}
  - {at: 5s, do: strike, random: recover-from-osds}
seconds: 8
