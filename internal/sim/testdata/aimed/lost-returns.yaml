name: lost-returns
about: an OSD is marked lost and then returns with its data, while the others crash
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 200ms}
steps:
  - {at: 1s, do: stop, osd: 0, for: 3s}
  - {at: 2s, do: command, to: osd lost, args: [id=0, yes=true], outcome: any}
faults:
  - {kind: double, every: 3s}
  - {kind: flap, every: 3s}
  - {kind: isolate, every: 4s}
seconds: 10
