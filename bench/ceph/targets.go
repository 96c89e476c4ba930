package main

// Performance targets for Zeph. The ratios are relative to Ceph, measured on the same machine in the same run.
const (
	p99Target    = 1.0 // fraction of Ceph's p99 latency
	cpuTarget    = 1.0 // fraction of Ceph's CPU time, for both the OSDs and the client
	memoryTarget = 160 // peak RSS limit for any OSD over the whole run, in MiB
)

// rateTargets holds the target operations per second, as multiples of Ceph's.
var rateTargets = map[row]float64{
	{"write", 4 << 10, 1}: 2.2, {"write", 4 << 10, 16}: 3.2, {"write", 4 << 10, 64}: 3.2,
	{"read", 4 << 10, 1}: 1.4, {"read", 4 << 10, 16}: 2, {"read", 4 << 10, 64}: 2,
	{"write", 64 << 10, 16}: 1.8, {"read", 64 << 10, 16}: 1.5,
	{"write", 4 << 20, 4}: 1.8, {"read", 4 << 20, 4}: 1.6,
	{"create", 4 << 10, 16}: 1, {"overwrite", 4 << 10, 16}: 1, {"mixed", 4 << 10, 16}: 1,
	{"cold", 4 << 10, 16}: 1, {"cold", 4 << 20, 4}: 1, {"sustained", 4 << 10, 16}: 1,
	{"rebuild-light", 4 << 10, 1}: 1, {"rebuild-light", 4 << 20, 1}: 1,
	{"rebuild-busy", 4 << 10, 16}: 1, {"rebuild-busy", 4 << 20, 16}: 1,
	{"python-read", 4 << 10, 1}: 0.7, {"python-read", 4 << 10, 16}: 0.4, {"python-read", 4 << 20, 2}: 1,
	{"python-write", 4 << 10, 1}: 1, {"python-write", 4 << 10, 16}: 1, {"python-write", 4 << 20, 2}: 1,
}

// encryptedTargets holds the rateTargets that differ for encrypted sessions, which cannot use sendfile.
var encryptedTargets = map[row]float64{{"read", 4 << 20, 4}: 1.1}

// erasureTargets is like rateTargets, for -erasure.
var erasureTargets = map[row]float64{
	{"write", 4 << 10, 16}: 2.5, {"overwrite", 4 << 10, 16}: 3, {"read", 4 << 10, 16}: 2.5,
	{"write", 4 << 20, 4}: 2.5, {"read", 4 << 20, 4}: 1, {"degraded", 4 << 20, 4}: 1, {"rebuild", 4 << 20, 4}: 1,
	{"rebuild-light", 4 << 20, 1}: 1, {"rebuild-busy", 4 << 20, 16}: 1,
}
