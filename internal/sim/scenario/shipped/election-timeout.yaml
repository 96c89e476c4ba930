name: election-timeout
about: the leading monitor freezes, or its links are slow; a short election timeout fails over sooner, but holds needless elections
# The simulator has no Raft, so the trade-off needs real processes. To plot it, run:
# zeph experiment election-timeout --target lab --vary cluster.election_timeout=100ms,500ms,2s --vary 'steps[1].by=1ms,80ms' --seeds 1 --out raft
#
# What to look at
#   - At 1 s, the leader is paused. The others wait for one to three timeouts, and then elect another.
#   - From 10 s, messages between the monitors are delayed. No monitor has failed, but a leader whose heartbeats take
#     longer than the timeout for their round trip steps down.
cluster: {mons: 3, osds: 3, pg_num: 4}
workload: {writers: 1, readers: 1, think: 200ms}
steps:
  - {at: 1s, do: pause, on: the leader, for: 8s}
  - {at: 10s, do: delay, on: all mons, from: all mons, by: 80ms, for: 6s}
seconds: 18
expect:
  - healthy within 30s
