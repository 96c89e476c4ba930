package live

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/targets"
)

// oneDaemon is a deployment whose faults all hit osd.1. It fails the test if one is not in the journal beforehand.
type oneDaemon struct {
	deployment
	t       *testing.T
	journal string
	state   targets.State
	starts  int
	actions []string
	others  targets.State // of the other daemon
}

func (d *oneDaemon) daemons() []string { return []string{"mon.a", "osd.1"} }

func (d *oneDaemon) inspect(_ context.Context, name string) (process, error) {
	if name != "osd.1" {
		return process{state: d.others}, nil
	}
	return process{d.state, fmt.Sprint(d.starts)}, nil
}

func (d *oneDaemon) do(_ context.Context, f targets.Fault) error {
	if len(readJournal(d.t, d.journal).Faults) == 0 {
		d.t.Errorf("%v is not in the journal", f)
	}
	d.actions, d.state = append(d.actions, f.Verb), targets.Gone
	if f.Verb == "pause" {
		d.state = targets.Paused
	}
	return nil
}

func (d *oneDaemon) undo(_ context.Context, f targets.Fault) error {
	if f.Verb == "pause" {
		d.actions = append(d.actions, "resume")
	} else if d.state == targets.Gone {
		d.actions = append(d.actions, "start")
		d.starts++
	}
	d.state = targets.Running
	return nil
}

func readJournal(t *testing.T, path string) changes {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	c, err := parseChanges(text)
	must(t, err)
	return c
}

func newJournal(t *testing.T) *journal {
	return &journal{path: filepath.Join(t.TempDir(), "journal.json"), changes: changes{Lab: &labDeployment{}}}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Another process undoes each fault from the journal alone, unless the user has taken over the daemon since.
func TestUndoAfterCrash(t *testing.T) {
	restartAnd := func(state targets.State) func(*oneDaemon) {
		return func(d *oneDaemon) { d.starts, d.state = d.starts+1, state }
	}
	becomes := func(state targets.State) func(*oneDaemon) { return func(d *oneDaemon) { d.state = state } }
	for name, c := range map[string]struct {
		fault     targets.Fault
		meanwhile func(*oneDaemon)
		want      string
	}{
		"kill":                   {targets.Fault{Verb: "kill"}, nil, "kill start"},
		"pause":                  {targets.Fault{Verb: "pause"}, nil, "pause resume"},
		"power loss":             {targets.Fault{Verb: "kill", Power: true}, nil, "pause kill start"},
		"still shutting down":    {targets.Fault{Verb: "stop"}, becomes(targets.Running), "stop stop start"},
		"user stopped the rest":  {targets.Fault{Verb: "kill"}, func(d *oneDaemon) { d.others = targets.Gone }, "kill"},
		"user started it":        {targets.Fault{Verb: "kill"}, restartAnd(targets.Running), "kill"},
		"user stopped it again":  {targets.Fault{Verb: "kill"}, restartAnd(targets.Gone), "kill"},
		"user paused it again":   {targets.Fault{Verb: "pause"}, restartAnd(targets.Paused), "pause"},
		"user stopped it paused": {targets.Fault{Verb: "pause"}, becomes(targets.Gone), "pause"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJournal(t)
			d := &oneDaemon{t: t, journal: j.path, state: targets.Running}
			c.fault.Daemon = "osd.1"
			must(t, (&Cluster{journal: j, deployment: d}).Do(t.Context(), c.fault))
			if c.meanwhile != nil {
				c.meanwhile(d)
			}
			cleaner := &Cluster{journal: &journal{path: j.path, changes: readJournal(t, j.path)}, deployment: d}
			must(t, cleaner.Down(t.Context()))
			if got := strings.Join(d.actions, " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if _, err := os.Stat(j.path); err == nil {
				t.Error("the journal still exists")
			}
		})
	}
}

func TestLeavesDaemonAlone(t *testing.T) {
	kill := targets.Fault{Verb: "kill", Daemon: "osd.1"}
	for name, c := range map[string]struct {
		state     targets.State
		fault     targets.Fault
		directory string
	}{
		"stopped by the user":       {targets.Gone, kill, ""},
		"paused by the user":        {targets.Paused, kill, ""},
		"destructive fault":         {targets.Running, targets.Fault{Verb: "replace", Daemon: "osd.1"}, ""},
		"journal cannot be written": {targets.Running, kill, "missing"},
	} {
		j := newJournal(t)
		j.path = filepath.Join(t.TempDir(), c.directory, "journal.json")
		d := &oneDaemon{t: t, journal: j.path, state: c.state}
		cluster := &Cluster{journal: j, deployment: d}
		err := cluster.Do(t.Context(), c.fault)
		must(t, cluster.Undo(t.Context(), c.fault))
		must(t, cluster.Mend(t.Context()))
		if err == nil || len(d.actions) > 0 {
			t.Errorf("%s: error %v, actions %v", name, err, d.actions)
		}
	}
}

func TestOneRunPerCluster(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	first, err := lockJournal("fsid")
	must(t, err)
	must(t, first.update(func() { first.Folder, first.Lab = "run1", &labDeployment{} }))
	if _, err := lockJournal("fsid"); err != errLocked {
		t.Errorf("second run: %v", err)
	}
	if dirs, err := Clean(t.Context()); len(dirs) > 0 || err != nil {
		t.Errorf("Clean during the run: %v, %v", dirs, err)
	}
	first.unlock()
	if dirs, err := Clean(t.Context()); fmt.Sprint(dirs) != "[run1]" || err != nil {
		t.Errorf("Clean after the run: %v, %v", dirs, err)
	}
}

func FuzzParseChanges(f *testing.F) {
	f.Add([]byte(`{"lab": {"dir": "x"}, "faults": [{"verb": "kill", "of": "osd.1"}], "pools": [{"id": 2}]}`))
	f.Add([]byte(`{"compose": {}, "flags": [null]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := parseChanges(text)
		if err != nil {
			return
		}
		cluster := &Cluster{journal: &journal{changes: c}}
		if len(cluster.PoolIDs()) != len(c.Pools) || cluster.stateOf("osd.1") != targets.Running {
			t.Errorf("%+v", c)
		}
	})
}
