// Package health finds what is wrong with a cluster. Each check is a function from a soft.View to a status.Check, which has the
// fault, its meaning, and what to do. docs/operate/troubleshoot.md lists the checks.
//
//	soft.View ──▶ Checker ──▶ status.Health ──▶ Watch ──▶ lines for the cluster log, mutes that end
//
// To add a check, write its function in the file of its subject, call it in findFaults, add its code to status.Codes, and add cases
// to TestChecks. It also needs a script in pkg/cli/testdata/health.yaml, and a row in docs/operate/troubleshoot.md.
//
// # Files
//
//	checker.go               runs all checks, and judges the result
//	watch.go, mute.go        faults over time: their beginning and end; muted checks
//	mon.go, osd.go           checks of daemons
//	heartbeat.go, cutoff.go  checks of the network between OSDs, and from clients
//	disk.go, full.go         checks of disks and quotas
//	pool.go, pg.go, slow.go  checks of pools, of PGs, and of operations
//	text.go                  the form of the texts
package health
