name: skipped-maps
about: an OSD stays up while the monitors trim the maps that it has missed
cluster: {mons: 1, osds: 4, pg_num: 1}
settings: {osd_heartbeat_grace: 60s, mon_min_osdmap_epochs: 3}
workload: {writers: 1, think: 1s}
seconds: 20
steps:
  - {at: 0s, do: out, osd: 3}
  - {at: 1s, do: cut, osd: 3, for: 17s}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
  - {after: 300ms, do: flag, flag: noscrub, for: 150ms}
