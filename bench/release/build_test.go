package main

import (
	"os/exec"
	"testing"

	"zeph/internal/test/testenv"
)

// The client must compile against the last release, although that may have its internal packages in other directories.
func TestClientCompilesAgainstTheLastRelease(t *testing.T) {
	testenv.Long(t, "compiles the client library of a release")
	t.Chdir("../..")
	if err := exec.Command("git", "rev-parse", "HEAD").Run(); err != nil {
		testenv.Needs(t, err)
	}
	work := t.TempDir()
	version, source, err := extractRelease(t.Context(), "", work)
	if err != nil {
		t.Fatal(err)
	}
	b := build{name: version, binaries: source + "/bin", work: work}
	if err := b.compileClient(t.Context()); err != nil {
		t.Fatal(err)
	}
}
