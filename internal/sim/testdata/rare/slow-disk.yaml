name: slow-disk
about: the others acknowledge a write that a slow disk has yet to store
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 2, objects: 32, think: 300ms}
steps: [{at: 1s, do: slow, osd: 1, by: 6s}]
seconds: 7
