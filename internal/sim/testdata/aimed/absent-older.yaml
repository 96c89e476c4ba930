name: absent-older
about: objects become unfound while an OSD with older versions is stopped
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
settings: {osd_min_pg_log_entries: 2}
faults:
  - {kind: stop, every: 1500ms}
  - {kind: rot, every: 1s}
  - {kind: partial-write-bad-disk, every: 2s}
  - {kind: long-outage, every: 6s}
seconds: 10
