name: one-pg
about: one placement group on five OSDs, for ten minutes at a time
# Each seed picks its own fault kinds, latencies, timeouts and log lengths. Clients are mostly idle and there is a fault
# every ten seconds, so virtual time passes quickly, which exposes problems that take a long time to develop.
swarm: true
cluster: {osds: 5, hosts: 5, pg_num: 1, size: 3, min_size: 2}
workload: {writers: 2, readers: 2, objects: 8, think: 4s}
seconds: 600
pace: 10s
