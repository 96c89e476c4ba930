package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/fault"
)

// Release 0.12 kept the partitions of a lab without a packet filter in lab.json, and in a file for each daemon.
func TestPartitionsOfRelease012(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	s, err := l.load()
	if err != nil {
		t.Fatal(err)
	}
	s.OldCuts = []oldCut{{Daemon: "osd.0", From: []string{"mon.a"}}}
	rules := filepath.Join(string(l.FaultList()), "osd.0")
	if err := errors.Join(l.save(s), os.WriteFile(rules, []byte(`{"out":[7]}`), 0o644), l.SettleFaults(t.Context())); err != nil {
		t.Fatal(err)
	}
	if listed, err := l.FaultList().List(); fmt.Sprint(listed) != "[osd.0 partitioned from mon.a]" {
		t.Errorf("the list has %v, %v", listed, err)
	}
	if _, err := os.Stat(rules); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the old rules remain: %v", err)
	}
	if err := l.Inject(t.Context(), fault.Fault{Verb: fault.Shrink}.On("osd.0")); !errors.Is(err, ErrNoCuts) {
		t.Errorf("a cut that needs a packet filter: %v", err)
	}
}
