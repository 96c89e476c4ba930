package v1

import "testing"

// TestProgramTests builds a program written for release 0.1 against the current packages, and runs that program's
// tests, which start a cluster with package zephtest.
func TestProgramTests(t *testing.T) {
	begin(t)
	must(t, command(".", "go", "test", "-vet=off", "-count=1", "./testdata/notes"))
}
