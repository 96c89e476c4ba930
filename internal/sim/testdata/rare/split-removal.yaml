name: split-removal
about: PGs split while a slow disk removes its strays
cluster: {mons: 1, osds: 5, pg_num: 2}
workload: {writers: 1, think: 300ms}
steps: [{at: 1s, do: slow, osd: 0, by: 400ms}, {at: 1s, do: out, osd: 0}]
faults: [{kind: resize, every: 2s}]
seconds: 6
