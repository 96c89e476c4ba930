name: random-week
about: random faults strike a small cluster, different ones for each seed
# This scenario has fault kinds and rates instead of steps. Each seed picks different times and daemons. Use it to
# search for bugs: zeph sim search --seeds 1-100 --scenario random-week
#
# What to look at
#   - Most faults overlap, as in a bad week. The marks on the web UI's timeline name them ("zeph sim play random-week").
#   - The per-fault table that "zeph sim run" prints shows how much availability each kind costs, and its longest gap.
#   - With "swarm: true", the seed also picks everything that the file does not set. Most bugs are found this way, since
#     a cluster in which one kind of fault is frequent and others are absent reaches states that a mixture never does.
cluster: {mons: 3, osds: 5, pg_num: 16}
workload: {writers: 3, readers: 3, objects: 24, think: 100ms}
seconds: 40
faults:
  - {kind: crash, every: 6s}
  - {kind: pause, every: 15s}
  - {kind: cut, every: 12s}
  - {kind: mon, every: 10s}
  - {kind: disk, every: 12s}
  - {kind: out, every: 15s}
  - {kind: reset, every: 8s}
end: lost
expect:
  - available at least 20 %
