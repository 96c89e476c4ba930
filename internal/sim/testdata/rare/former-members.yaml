name: former-members
about: objects are often removed while OSDs serve alone, so a repair must ask former members about them
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 2, min_size: 1}
settings: {osd_min_pg_log_entries: 2}
workload: {writers: 3, readers: 1, objects: 24, think: 50ms, remove: 40 %}
faults: [{kind: partial-write-bad-disk, every: 1s}, {kind: rot, every: 1s}, {kind: long-outage, every: 2s}, {kind: out, every: 3s}]
seconds: 8
