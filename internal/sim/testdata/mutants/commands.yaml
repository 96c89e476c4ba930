name: commands
about: operators read and change the state while the leading monitor changes, and requests arrive twice
swarm: true
cluster: {mons: 3, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 300ms}
faults:
  - {kind: status-queries, every: 700ms}
  - {kind: out, every: 400ms}
  - {kind: mon, every: 2s}
  - {kind: transfer, every: 3s}
  - {kind: replay, every: 2s}
  - {kind: clock-jump, every: 3s}
seconds: 15
end: healed
