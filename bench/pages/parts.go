//go:build unix

package main

import (
	"slices"
	"strings"
)

// part is one run of a benchmark, which prints a line for each measurement.
type part struct {
	name    string
	tools   []string // the commands that it needs on the PATH
	ceph    bool     // it runs Ceph
	command string   // with the arguments that do not depend on the size
	// The remaining arguments. The full sizes of all parts together take about ten minutes on two cores.
	full, quick string
	parse       func(r *results, output []byte) error
}

var parts = []part{
	{
		name: "throughput", tools: []string{"gcc"}, ceph: true, parse: (*results).parseThroughput,
		command: "bin/bench-ceph -o json -plain=false -limits=false",
		// Small writes run for longer, so that the turns include checkpoints.
		full: "-turns 3 -seconds 2 -rows write:4K:16@8,write:4M:4@3,read:4K:16,read:4M:4,cold:4K:16,cold:4M:4," +
			"python-read:4K:1@1,python-read:4K:16@1,python-read:4M:2,python-write:4M:2",
		quick: "-turns 2 -seconds 0.5 -rows write:4K:16,write:4M:4@2,read:4K:16,read:4M:4,python-read:4K:1",
	},
	{
		name: "s3", tools: []string{"curl", "minio"}, ceph: true, parse: (*results).parseS3,
		command: "env RAW=1 bench/s3.sh",
		full:    "3 1 get|Objects/put/4MiB minio,radosgw",
		quick:   "1 0.1 get/4KiB minio,radosgw",
	},
	{
		name: "directories", tools: []string{"minio", "s5cmd"}, parse: (*results).parseDirectories,
		command: "bin/bench-features -json -interfaces cli,minio",
		full:    "-turns 3 -inputs nested:2000",
		quick:   "-turns 1 -inputs nested:50",
	},
	{
		name: "changes", parse: (*results).parseChanges,
		command: "bin/bench-ceph -o json -plain=false -ceph=false -balancer",
		full:    "-turns 3 -changes kill,pause,move:4M:100",
		quick:   "-turns 1 -changes kill,pause,move:4M:8",
	},
}

func (p part) commandLine(isQuick bool) []string {
	size := p.full
	if isQuick {
		size = p.quick
	}
	return slices.Concat(strings.Fields(p.command), strings.Fields(size))
}

func namesOf(some []part) string {
	var names []string
	for _, p := range some {
		names = append(names, p.name)
	}
	return strings.Join(names, ",")
}
