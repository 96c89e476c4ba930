name: balance
about: CRUSH has filled eight OSDs unevenly; how far above the mean is the fullest after balancing, and how much data moves?
cluster: {osds: 8, pg_num: 32}
hardware: {disk: ssd}
data: {objects: 256, size: 1MiB}
workload: {size: 4KiB, reads: 70 %, arrivals: 20/s}
settings: {balancer_interval: 2s} # as often as the policy
seconds: 20
