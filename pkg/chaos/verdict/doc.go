// Package verdict judges the record of a chaos run. It needs no cluster, so a run can be judged again at any time.
// docs/chaos.md lists the judges, and the reasons for which a run does not count.
//
// Files:
//
//	verdict.go          Judge and Verdict; the check for linearizability; Verify and Conclude judge a folder
//	judge_readback.go   the last read of each object: nothing is lost, nothing has returned
//	judge_times.go      how long faults had an effect, false failure reports, the scenario's claims
//	report.go           the report as text, and the table of many runs
//	picture.go          the history as a page
package verdict
