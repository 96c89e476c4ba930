name: late-replies
about: replies arrive after the clients have resent their requests; each request must still have one outcome
# The clients race to create, compare and remove objects, as if they were locks. A client resends a request after 5 s
# without a reply. By then the object has changed, so the resend could succeed where the first attempt has failed.
#
# What to look at
#   - At 4 s, and then every 12 s, the OSDs freeze for 3 s, and their replies take another 3 s. A delay of 6 s alone would
#     not do on real processes, because TCP closes a connection whose packets are unacknowledged for 5 s.
#   - A client may take the late reply for the reply to its resend. It must not report a failure while that resend can
#     still be executed.
#   - The checker holds every failed operation to having no effect. A read that returned its value would be a violation
#     ("not linearizable").
cluster: {mons: 3, osds: 3, pg_num: 8}
workload: {writers: 14, readers: 2, objects: 28, think: 100ms}
faults:
  - {kind: contend, every: 2s}
steps:
  - {at: 4s, do: pause, on: all osds, for: 3s}
  - {after: 500ms, do: delay, on: all osds, from: clients, way: out, by: 3s, for: 5s}
  - {at: 16s, do: pause, on: all osds, for: 3s}
  - {after: 500ms, do: delay, on: all osds, from: clients, way: out, by: 3s, for: 5s}
  - {at: 28s, do: pause, on: all osds, for: 3s}
  - {after: 500ms, do: delay, on: all osds, from: clients, way: out, by: 3s, for: 5s}
  - {at: 40s, do: pause, on: all osds, for: 3s}
  - {after: 500ms, do: delay, on: all osds, from: clients, way: out, by: 3s, for: 5s}
seconds: 52
expect:
  - healthy within 10s
