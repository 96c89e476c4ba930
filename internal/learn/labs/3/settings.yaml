name: settings
about: some OSDs only stall for a moment, and others die
# Do not change this part.
cluster: {mons: 3, osds: 6, pg_num: 16}
workload: {writers: 1, readers: 1, objects: 8, think: 500ms}
steps: # an example; the checker generates different ones for each run
  - {at: 3s, do: pause, osd: 1, for: 1500ms}
  - {at: 9s, do: kill, osd: 2, power: true, for: 4s}
  - {at: 15s, do: pause, osd: 3, for: 700ms}
seconds: 20
# Change these two settings. They are at their defaults.
settings:
  osd_heartbeat_interval: 500ms # ping interval
  osd_heartbeat_grace: 2s # an OSD that is silent for this long is reported
