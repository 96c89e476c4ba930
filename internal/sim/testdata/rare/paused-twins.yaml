name: paused-twins
about: a second daemon starts from a copy of the directory of a paused OSD
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 300ms}
faults: [{kind: twin, every: 1s}, {kind: pause, every: 2s}]
seconds: 8
