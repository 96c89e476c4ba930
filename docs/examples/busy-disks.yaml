name: busy-disks
about: 64 concurrent writes of 4 MiB saturate four hard disks
# Each write goes to three of the four disks, which write 180 MB/s each, so transfers alone would allow 57 writes a second.
cluster: {mons: 1, osds: 4, pg_num: 32}
hardware: {disk: {preset: hdd}}
workload: {writers: 4, lanes: 16, think: 0s, size: 4MiB, reads: 0 %, objects: 2000, warmup: 5s}
seconds: 25
