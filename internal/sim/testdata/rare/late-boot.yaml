name: late-boot
about: a disk is declared lost while its boot message is in flight
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 1s}
steps:
  - {at: 0s, do: kill, osd: 1}
  - {at: 1s, do: delay, osd: 1, from: all mons, way: out, by: 500ms, for: 2s}
  - {at: 1s, do: start, osd: 1}
  - {after: 1750ms, do: lose, osd: 1} # halfway through the boot message's delay
seconds: 6
