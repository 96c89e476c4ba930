name: random-week
about: random faults strike a small cluster, different ones for each seed
# This scenario has kinds of faults and their rates instead of steps. The seed picks the times and the daemons.
#
# What to look at
#   - The log names each fault. Many overlap, so clients are often blocked, but no acknowledged write may be lost.
#   - In the web UI, "end and check run" checks that. Then try another seed.
#   - "zeph sim run --scenario random-week" shows how much availability each kind of fault costs.
#   - "zeph sim search --seeds 1-100 --scenario random-week" searches for bugs.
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
