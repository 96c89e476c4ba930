// Command mutants disables protocol rules one at a time, and checks that a script test and the simulator detect each
// resulting bug.
//
// A mutant is a file testdata/mutants/NAME.txt in the package that it changes:
//
//	hazard H1
//	script TestScripts/h01_stale_primary
//	The primary serves, whether it holds a lease or not.
//
//	=== lease.go
//	 func (pg *PG) leaseHeld() bool {
//	-	return pg.now.Mono < pg.pri.leases.until
//	+	return true
//
// Each edit starts with === and a file name; a mutant may contain several edits. As in a unified diff, the lines
// prefixed with a space or minus are replaced by the lines prefixed with a space or plus. The text to be replaced must
// occur in the file exactly once.
//
// The header line "script - REASON" marks a harmless mutant, which no script test can detect, and gives the reason.
// Such a mutant is not run.
//
// A header line such as "sim leases 12 1.5s not linearizable (I1, I5)" records that the simulator also detects the
// mutant. Its fields are the scenario in internal/sim/testdata/mutants, the first seed that exposes the bug, the CPU
// time needed to reach that seed from seed 1, and the violation.
//
// Mutants never touch the source tree: the edited files are substituted for the originals at build time, with the go
// command's -overlay flag. Mutants that change only function bodies share one build; see merge.go.
//
//	go run ./test/mutants [-run REGEXP] [-jobs N]  try all of them; -write updates the sim lines and the manual
//	go run ./test/mutants -scripts                 try them against their scripts only
//	go run ./test/mutants -lessons                 record the lessons of zeph learn why; see test/lessons
//	go test ./test/mutants -short=false            check that all of them still apply, and try a sample
//	go test ./test/mutants -update                 update the tables in the manual
package main
