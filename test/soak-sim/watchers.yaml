name: watchers
about: clients watch and notify while PGs split and faults of every kind are injected
# Runs are just longer than a watch's lease, so that many seeds are cheap. The faults that change or hide a primary are
# the most frequent. The seed also picks latencies and timeouts.
swarm: true
cluster: {mons: 1, osds: 4, hosts: 4, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 1, watchers: 2, objects: 2, think: 1s}
faults:
  - {kind: resize, every: 6s}
  - {kind: isolate, every: 8s}
  - {kind: crash, every: 10s}
  - {kind: delay, every: 15s}
  - {kind: reset, every: 15s}
  - {kind: replay, every: 20s}
  - {kind: pause, every: 20s}
  - {kind: client, every: 20s}
  - {kind: all, every: 150s}
  - {kind: alternate-primaries, every: 150s}
  - {kind: blackout, every: 150s}
  - {kind: block, every: 150s}
  - {kind: churn, every: 150s}
  - {kind: clock-jump, every: 150s}
  - {kind: corrupt-each-replica, every: 150s}
  - {kind: corrupt-omap, every: 150s}
  - {kind: corrupt-pg-metadata, every: 150s}
  - {kind: crash-after-activation, every: 150s}
  - {kind: crash-on-message, every: 150s}
  - {kind: crash-successors, every: 150s}
  - {kind: cut, every: 150s}
  - {kind: delay-lease-acks, every: 150s}
  - {kind: delay-primary, every: 150s}
  - {kind: disk, every: 150s}
  - {kind: double, every: 150s}
  - {kind: eio, every: 150s}
  - {kind: flap, every: 150s}
  - {kind: full, every: 150s}
  - {kind: full-queues, every: 150s}
  - {kind: garble, every: 150s}
  - {kind: gone, every: 150s}
  - {kind: grow, every: 150s}
  - {kind: hang, every: 150s}
  - {kind: heartbeats-only, every: 150s}
  - {kind: isolate-pair, every: 150s}
  - {kind: late-timers, every: 150s}
  - {kind: link, every: 150s}
  - {kind: load, every: 150s}
  - {kind: long-outage, every: 150s}
  - {kind: mon, every: 150s}
  - {kind: mtu-mismatch, every: 150s}
  - {kind: out, every: 150s}
  - {kind: pool, every: 150s}
  - {kind: purge, every: 150s}
  - {kind: recreate, every: 150s}
  - {kind: refuse, every: 150s}
  - {kind: replace, every: 150s}
  - {kind: replace-acting-set, every: 150s}
  - {kind: rollback-disk, every: 150s}
  - {kind: rolling-partition, every: 150s}
  - {kind: rot, every: 150s}
  - {kind: scrub, every: 150s}
  - {kind: status-queries, every: 150s}
  - {kind: stop, every: 150s}
  - {kind: transfer, every: 150s}
  - {kind: twin, every: 150s}
  - {kind: wipe-last-replica, every: 150s}
seconds: 6
end: healed
