name: deaf-primary
about: a primary hears nothing, while a later interval acknowledges its writes
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 2, objects: 32, think: 300ms}
steps: [{at: 1s, do: cut, on: primary of pg 1.0, from: [all osds, all mons], way: in, for: 6s}]
seconds: 7
