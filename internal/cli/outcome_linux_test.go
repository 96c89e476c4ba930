package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/test/smalldisk"
	"zeph/internal/test/testenv"
)

// TestExitZeroOnALocalDisk has the events that need a small disk, and a user to whom the modes of files apply.
func TestExitZeroOnALocalDisk(t *testing.T) {
	t.Parallel()
	events := []event{
		{name: "file unreadable", toFiles: lockFile},
		{name: "subdirectory unreadable", toFiles: lockSubdirectories},
		{name: "directory unreadable", toFiles: func(p localPlace, _ heldRequest) { p.lock(".") }},
		{name: "disk full", toFiles: fillDisk, only: onlyDestinations},
	}
	sample := testenv.Size(t, 1, everyRun)
	test := func(t *testing.T, dir string) { tryEvents(t, events, dir, sample) }
	smalldisk.RunAsUser(t, "16m", test, fmt.Sprint("-test.short=", sample != everyRun), "-test.timeout=30m")
}

// lock takes all permissions from a file or directory, until the command has ended.
func (p localPlace) lock(name string) {
	f, err := os.Open(p.path(name)) // the command may rename or remove it
	noError(p.s.t, err)
	noError(p.s.t, f.Chmod(0))
	p.s.undoSteps = append(p.s.undoSteps, func() {
		noError(p.s.t, f.Chmod(0o700), f.Close())
		_ = os.Chmod(p.path(name), 0o700) // a download that has replaced the file has kept its mode
	})
}

func lockFile(p localPlace, r heldRequest) {
	files, _ := p.paths()
	for _, name := range victim(files, r) {
		p.lock(name)
	}
}

func lockSubdirectories(p localPlace, _ heldRequest) {
	for _, name := range p.subdirectories() {
		p.lock(name)
	}
}

func fillDisk(p localPlace, _ heldRequest) { smalldisk.Fill(p.s.t, filepath.Join(p.s.dir, "filler")) }
