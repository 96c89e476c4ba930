name: corrupt-backfill
about: objects are corrupted while backfills run
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1}
settings: {osd_min_pg_log_entries: 8}
workload: {writers: 2, readers: 1, objects: 16, think: 100ms}
faults: [{kind: rot, every: 1s}, {kind: out, every: 2s}]
seconds: 10
