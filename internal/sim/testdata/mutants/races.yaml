name: races
about: replies arrive after their requests were resent, while clients race for one object
swarm: true
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 3, readers: 1, objects: 4, think: 300ms}
faults:
  - {kind: lag, every: 3s}
  - {kind: contend, every: 1s}
seconds: 30
end: healed
