name: slow-source
about: a primary returns, and its only source is slow, while an empty OSD waits for its backfill
cluster: {mons: 1, osds: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 200, think: 100ms}
settings: {osd_min_pg_log_entries: 20}
steps:
  - {at: 6s, do: flag, flag: norecover, for: 5s}
  - {at: 6s, do: stop, osd: 0, for: 1500ms}
  - {at: 9s, do: lose, osd: 2}
  - {at: 10500ms, do: delay, on: osd.1, from: osd.0, by: 300ms, for: 3s}
seconds: 14
end: healed
