name: demote
about: one of six OSDs has a hard disk instead of an SSD; do clients gain if it stops being a primary?
cluster: {osds: 6, pg_num: 32}
hardware: {disk: ssd, overrides: [{osd: 2, disk: hdd}]}
data: {objects: 200, size: 64KiB}
workload: {size: 4KiB, reads: 90 %, arrivals: 200/s, warmup: 10s} # the policy needs about 7 s to notice the disk
seconds: 20
