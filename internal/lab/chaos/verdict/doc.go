// Package verdict checks the record of a chaos run. It needs no cluster, so a run can be checked again at any time.
// docs/reference/chaos.md lists the checkers, and the conditions that make a run inconclusive.
//
// Files:
//
//	verdict.go          Judge and Verdict; the linearizability check; Verify and Conclude check a directory
//	check_readback.go   the final read of each object: no data lost, no old data resurrected
//	check_times.go      how long faults had an effect, false failure reports, the scenario's claims
//	summary.go          the verdict in plain words; story.go describes the faults for it
//	kinds.go            the kinds of problem, and what each means; old_records.go finds them in older records
//	starved.go          the signs that the machine was too busy
//	report.go           the full report as text, and the table of many runs
//	picture.go          the history as an HTML page
package verdict
