# The run that primer.md draws. To repeat it: zeph sim run --seed 15 --scenario docs/internals/primer.yaml
name: primer
about: a write, and a primary that dies when only one replica has the next write
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 0, readers: 0}
seconds: 4
steps:
  - {at: 1s, do: put, object: doc, value: A}
  - {at: 2s, do: hold, on: osd.2, from: osd.0}
  - {at: 2s, do: put, object: doc, value: B}
  - {after: 10ms, do: kill, on: osd.2}
  # The held sub-write dies with its sender. Without the link, osd.0 would not notice the crash for two seconds.
  - {after: 1ms, do: release, on: osd.2, from: osd.0}
