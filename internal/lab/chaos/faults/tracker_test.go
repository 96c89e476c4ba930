package faults

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/record"
)

// slowToUndo is a target that calls a function during Do and Undo.
type slowToUndo struct {
	fakeDaemons
	during func()
}

func (s slowToUndo) Inject(context.Context, fault.Fault) error { s.during(); return nil }

func (s slowToUndo) Undo(context.Context, fault.Fault) error {
	s.during()
	return errors.New("undo failed")
}

func (s slowToUndo) Mend(context.Context) error { return nil }

// Random fault injection never picks a daemon that has an active fault. A fault counts as active from just before it is
// injected until it has been fully undone.
func TestPickHealthy(t *testing.T) {
	path := filepath.Join(t.TempDir(), record.FaultsFile)
	file, err := record.CreateLines(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	in := newTracker(nil, NewJournal(file, func() time.Duration { return 0 }, t.Logf))
	well := func(want ...string) {
		t.Helper()
		got := in.pickHealthy(rand.New(rand.NewPCG(1, 2)), 2, true)
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("%q are healthy, want %q", got, want)
		}
	}
	in.target = slowToUndo{fakeDaemons{names: []string{"mon.a", "osd.0", "osd.1"}}, func() { well("osd.1") }}
	well("osd.0", "osd.1")
	undo := in.inject(t.Context(), []fault.Fault{{Verb: "kill", Side: []string{"osd.0"}}})
	well("osd.1")
	before := len(in.journal.Marks())
	in.injectFor(t.Context(), fault.Fault{Verb: "kill"}, []string{"osd.0"}, 0) // picked before the first kill
	if added := in.journal.Marks()[before:]; len(added) > 0 {
		t.Errorf("osd.0 was killed twice: %v", added)
	}
	if err := undo(t.Context()); err == nil {
		t.Error("an error of Undo is lost")
	}
	well("osd.0", "osd.1")
	in.inject(t.Context(), []fault.Fault{{Verb: "kill", Side: []string{"osd.0"}}}) // still active when the fault phase ends
	if err := in.undoAll(t.Context()); err != nil {
		t.Error(err)
	}
	well("osd.0", "osd.1")
	if text, err := os.ReadFile(path); err != nil || len(text) == 0 {
		t.Errorf("the faults file is empty: %v", err)
	}
}
