name: silent-primary
about: a primary is paused while it holds the reservations of a slow recovery
cluster: {mons: 1, osds: 4, pg_num: 4}
data: {objects: 64, size: 64KiB}
settings: {osd_heartbeat_grace: 60s, osd_recovery_max_bytes: 64K}
workload: {writers: 1, think: 1s}
steps:
  - {at: 500ms, do: out, osd: 0}
  - {at: 2s, do: pause, on: [osd.1, osd.2], for: 20s}
seconds: 24
