name: loaded
about: 128 placement groups on eight OSDs, eight busy clients, two minutes at a time
# Like one-pg, but with many placement groups that share OSDs, disks and reservations.
swarm: true
cluster: {mons: 3, osds: 8, hosts: 8, pg_num: 128, size: 3, min_size: 2}
workload: {writers: 4, readers: 4, objects: 256, think: 100ms}
seconds: 120
pace: 5s
