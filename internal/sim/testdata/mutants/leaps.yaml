name: leaps
about: wall clocks are wrong by years and then right again, while OSDs restart and the leading monitor changes
cluster: {mons: 1, osds: 3, hosts: 3, pg_num: 2, size: 3, min_size: 2}
workload: {writers: 1, readers: 1, objects: 4, think: 300ms}
faults:
  - {kind: clock-leap, every: 2s}
  - {kind: stop, every: 5s}
  - {kind: transfer, every: 3s}
seconds: 10
end: healed
