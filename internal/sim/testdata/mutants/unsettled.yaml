name: unsettled
about: primaries are isolated and clients crash, while other clients compare values that are being written
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 4, readers: 2, lanes: 2, objects: 4, think: 100ms, cas: 60 %, remove: 20 %}
faults:
  - {kind: isolate, every: 3s}
  - {kind: client, every: 500ms}
seconds: 12
end: healed
