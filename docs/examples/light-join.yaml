name: light-join
about: an OSD joins three others on SSDs, while a client sends 100 small requests a second
cluster: {mons: 1, osds: 3, pg_num: 32}
hardware: {disk: ssd, nic: 10Gbit/s}
data: {objects: 300, size: 4MiB}
workload: {size: 4KiB, reads: 50 %, arrivals: 100/s}
steps:
  - {at: 5s, do: add, count: 1}
  - {when: clean, within: 1h, do: wait}
