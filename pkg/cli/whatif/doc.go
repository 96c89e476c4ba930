// Package whatif shows what a change of the osdmap would move, before it is made.
//
// An Edit imagines the next map, and package placement compares the two. "zeph whatif" prints the whole comparison.
// Commands that change a cluster send their change by RunChange, which first prints a summary of it, and handles --dry-run.
//
//	whatif.go    the command, and its result
//	preview.go   Edit, and the summary before a change
//	cluster.go   what a running cluster adds: sizes of PGs, free space, the speed of recovery
//	pg_bytes.go  flags for the amount of data in PGs
package whatif
