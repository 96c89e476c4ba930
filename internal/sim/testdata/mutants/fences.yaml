name: fences
about: clients with old maps compare and remove objects on partitioned primaries
# Most objects do not exist at any given time, so "no such object" is a frequent reply, and it is wrong when it is
# stale.
swarm: true
cluster: {mons: 1, osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 5, lanes: 3, objects: 96, think: 60ms, append: 5 %, cas: 40 %, remove: 55 %}
faults:
  - {kind: isolate, every: 4s}
  - {kind: isolate-pair, every: 6s}
seconds: 12
end: healed
