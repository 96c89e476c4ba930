name: stale-monitors
about: an OSD restarts, and then a monitor that has missed epochs is recovered
cluster: {mons: 3, osds: 3, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
steps:
  - {at: 1s, do: strike, random: flap}
  - {at: 5s, do: strike, random: recover-stale-monitor}
seconds: 20
end: healed
