name: slow-removal
about: intervals change while a slow disk removes its strays
cluster: {mons: 1, osds: 5, pg_num: 4}
workload: {writers: 1, think: 300ms}
steps: [{at: 1s, do: slow, osd: 0, by: 400ms}, {at: 1s, do: out, osd: 0}]
faults: [{kind: stop, every: 1s}]
seconds: 8
