// mutants leaves out rules of the protocol, one at a time, and checks that a script and the simulator notice.
//
// A mutant is a file testdata/mutants/NAME.txt of the package that it changes:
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
// An edit begins with === and the name of a file; a mutant may have several. Its lines with a space or minus must
// be in the file exactly once. Its lines with a space or plus replace them.
//
// "script - because" marks a mutant that is harmless, so that no script can notice it. It is not run.
//
// "sim leases 12 1.5s not linearizable (I1, I5)" records that the simulator notices the mutant, too. It names the
// scenario in pkg/sim/testdata/mutants, the first seed, the processor time from seed 1 on, and the violation.
//
// The shipped code has no trace of mutants. Edited files replace the originals by go test -overlay and go build
// -overlay.
//
//	go run ./scripts/mutants [-run REGEXP] [-jobs N]  try all of them; -write updates the sim lines and the manual
//	go test ./scripts/mutants                         check that all of them still apply, and try a sample
//	go test ./scripts/mutants -update                 update the tables in the manual
package main
