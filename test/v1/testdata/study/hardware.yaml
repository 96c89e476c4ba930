# Measured by zeph sim calibrate.
disk: {read: "552MB/s", write: "574MB/s", access: 101µs, sync: 461µs, depth: 3}
nic: "590MB/s"
latency: 42µs
cpu: {cores: 2, message: 44µs, throughput: "4948MB/s", commit: 415µs}
cache: 16971MiB
shared: true
