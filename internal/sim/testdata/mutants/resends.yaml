name: resends
about: connections drop, primaries crash, and logs are short, while clients resend their requests
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 4, readers: 1, objects: 4, think: 20ms, append: 60 %}
faults:
  - {kind: reset, every: 700ms}
  - {kind: flap, every: 4s}
  - {kind: crash, every: 4s}
  - {kind: cut, every: 4s}
seconds: 15
end: healed
