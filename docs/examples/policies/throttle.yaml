name: throttle
about: a hard disk dies under load; what does it cost to keep the clients fast during recovery?
cluster: {osds: 6, pg_num: 32}
hardware: {disk: hdd}
data: {objects: 400, size: 4MiB}
workload: {size: 64KiB, reads: 70 %, arrivals: 60/s}
steps:
  - {at: 2s, do: kill, osd: 1}
  - {after: 2s, do: out, osd: 1}
  - {when: clean, within: 1h, do: wait}
