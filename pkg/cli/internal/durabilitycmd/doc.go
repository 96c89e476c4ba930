// Package durabilitycmd implements "zeph durability". Package durability has the mathematics.
//
//	command.go   the command, and the order of its steps
//	flags.go     the flags, and the assumptions that they stand for
//	source.go    the osdmap and what is known about its data: from a cluster, from files, or generated
//	build.go     an osdmap and a placement algorithm to a durability.Cluster
//	result.go    text, JSON and CSV
//	number.go    rounding to what an interval supports
//	report.go    --out
package durabilitycmd
