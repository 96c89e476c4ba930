package v1

import (
	"os"
	"path/filepath"
	"testing"
)

// TestProgramTests runs the tests of the program in testdata/notes, which start a cluster with package zephtest. They
// run in a module of their own, from which Go does not allow imports of internal packages.
func TestProgramTests(t *testing.T) {
	begin(t)
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/notes")))
	checkout, err := filepath.Abs(root)
	must(t, err)
	// The gateway's module requires all that the program needs, so nothing has to be downloaded.
	gateway := filepath.Join(checkout, "gateway/s3")
	must(t, command(gateway, "cp", "go.mod", "go.sum", dir))
	must(t, command(dir, "go", "mod", "edit", "-module", "example.org/notes", "-replace", "zeph="+checkout,
		"-require", "zeph/gateway/s3@v0.0.0", "-replace", "zeph/gateway/s3="+gateway))
	must(t, command(dir, "go", "test", "-vet=off", "-count=1", "."))
}
