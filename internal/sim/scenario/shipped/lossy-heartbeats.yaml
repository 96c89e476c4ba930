name: lossy-heartbeats
about: the links between OSDs lose packets, so a short grace period detects a crash sooner, but marks live OSDs down
# To plot both against the grace period, run the command below. With --target lab, it uses real processes and needs root.
# zeph experiment lossy-heartbeats --vary settings.osd_heartbeat_grace=1s,2s,4s --vary 'steps[0].loss=0%,20%,30%' --seeds 1-10 --out grace
#
# What to look at
#   - TCP retransmits a lost ping after 0.2 s, and waits longer after each further loss. Later pings queue behind it,
#     so a few losses in a row look like silence.
#   - A false alarm needs two peers to find the same OSD silent at once.
#   - At 5 s, osd.3 loses power. Nothing refuses connections to it, so only the grace period reveals the crash.
#   - The monitors normally extend the grace period of an OSD that flaps. That is off here, so that it stays as you set it.
cluster: {mons: 1, osds: 5, pg_num: 8}
workload: {writers: 1, readers: 1, think: 500ms}
settings: {osd_heartbeat_interval: 500ms, osd_heartbeat_grace: 2s, mon_osd_adjust_heartbeat_grace: false}
steps:
  - {at: 1s, do: drop, on: all osds, from: all osds, loss: 20 %, for: 35s}
  - {at: 5s, do: kill, osd: 3, power: true, for: 10s}
seconds: 45
expect:
  - healthy within 60s
