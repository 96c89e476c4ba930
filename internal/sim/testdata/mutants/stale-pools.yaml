name: stale-pools
about: a monitor that has missed epochs is recovered, and soon trims the maps that the OSDs would need to notice
cluster: {mons: 3, osds: 3, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {mon_min_osdmap_epochs: 3}
steps:
  - {at: 200ms, do: strike, random: load}
  - {at: 300ms, do: strike, random: load}
  - {at: 1s, do: strike, random: recover-stale-monitor}
seconds: 15
end: healed
