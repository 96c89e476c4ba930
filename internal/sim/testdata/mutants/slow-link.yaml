name: slow-link
about: OSDs recover and replicate across slow links
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 4, size: 3, min_size: 2}
workload: {writers: 2, readers: 1, lanes: 2, objects: 16, think: 100ms}
faults:
  - {kind: slow-link, every: 2s}
  - {kind: crash, every: 2s}
seconds: 6
end: healed
