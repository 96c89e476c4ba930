package v1

import "testing"

// TestProgramTests runs the tests of a program that was written for release 0.1 with the packages of this tree. They
// use a cluster of package zephtest.
func TestProgramTests(t *testing.T) {
	begin(t)
	must(t, command(".", "go", "test", "-vet=off", "-count=1", "./testdata/notes"))
}
