package live

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/lab/deployment"
)

// oneDaemon is a deployment whose faults all hit osd.1. It fails the test if one is not in the journal beforehand.
type oneDaemon struct {
	deployment.Deployment
	t       *testing.T
	journal string
	state   deployment.State
	starts  int
	actions []string
	others  deployment.State // of the other daemon
}

func (d *oneDaemon) Daemons(context.Context) ([]deployment.Daemon, error) {
	return []deployment.Daemon{{Name: "mon.a"}, {Name: "osd.1"}}, nil
}

func (d *oneDaemon) Inspect(_ context.Context, name string) (deployment.Daemon, error) {
	if name != "osd.1" {
		return deployment.Daemon{State: d.others}, nil
	}
	return deployment.Daemon{State: d.state, Incarnation: fmt.Sprint(d.starts)}, nil
}

func (d *oneDaemon) Inject(_ context.Context, f fault.Fault) error {
	if len(readJournal(d.t, d.journal).Faults) == 0 {
		d.t.Errorf("%v is not in the journal", f)
	}
	d.actions, d.state = append(d.actions, f.Verb), deployment.Gone
	if f.Verb == "pause" {
		d.state = deployment.Paused
	}
	return nil
}

func (d *oneDaemon) Undo(_ context.Context, f fault.Fault) error {
	if f.Verb == "pause" {
		d.actions = append(d.actions, "resume")
	} else if d.state == deployment.Gone {
		d.actions = append(d.actions, "start")
		d.starts++
	}
	d.state = deployment.Running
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
	return &journal{path: filepath.Join(t.TempDir(), "journal.json"), changes: changes{Lab: &deployment.Lab{}}}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Another process undoes each fault from the journal alone, unless the user has taken over the daemon since.
func TestUndoAfterCrash(t *testing.T) {
	restartAnd := func(state deployment.State) func(*oneDaemon) {
		return func(d *oneDaemon) { d.starts, d.state = d.starts+1, state }
	}
	becomes := func(state deployment.State) func(*oneDaemon) { return func(d *oneDaemon) { d.state = state } }
	for name, c := range map[string]struct {
		fault     fault.Fault
		meanwhile func(*oneDaemon)
		want      string
	}{
		"kill":                   {fault.Fault{Verb: "kill"}, nil, "kill start"},
		"pause":                  {fault.Fault{Verb: "pause"}, nil, "pause resume"},
		"power loss":             {fault.Fault{Verb: "kill", Power: true}, nil, "pause kill start"},
		"still shutting down":    {fault.Fault{Verb: "stop"}, becomes(deployment.Running), "stop stop start"},
		"user stopped the rest":  {fault.Fault{Verb: "kill"}, func(d *oneDaemon) { d.others = deployment.Gone }, "kill"},
		"user started it":        {fault.Fault{Verb: "kill"}, restartAnd(deployment.Running), "kill"},
		"user stopped it again":  {fault.Fault{Verb: "kill"}, restartAnd(deployment.Gone), "kill"},
		"user paused it again":   {fault.Fault{Verb: "pause"}, restartAnd(deployment.Paused), "pause"},
		"user stopped it paused": {fault.Fault{Verb: "pause"}, becomes(deployment.Gone), "pause"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJournal(t)
			d := &oneDaemon{t: t, journal: j.path, state: deployment.Running}
			c.fault = c.fault.On("osd.1")
			must(t, (&Cluster{journal: j, Deployment: d}).Inject(t.Context(), c.fault))
			if c.meanwhile != nil {
				c.meanwhile(d)
			}
			cleaner := &Cluster{journal: &journal{path: j.path, changes: readJournal(t, j.path)}, Deployment: d}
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
	kill := fault.Fault{Verb: "kill", Side: []string{"osd.1"}}
	for name, c := range map[string]struct {
		state     deployment.State
		fault     fault.Fault
		directory string
	}{
		"stopped by the user":       {deployment.Gone, kill, ""},
		"paused by the user":        {deployment.Paused, kill, ""},
		"destructive fault":         {deployment.Running, fault.Fault{Verb: "replace", Side: []string{"osd.1"}}, ""},
		"journal cannot be written": {deployment.Running, kill, "missing"},
	} {
		j := newJournal(t)
		j.path = filepath.Join(t.TempDir(), c.directory, "journal.json")
		d := &oneDaemon{t: t, journal: j.path, state: c.state}
		cluster := &Cluster{journal: j, Deployment: d}
		err := cluster.Inject(t.Context(), c.fault)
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
	must(t, first.update(func() { first.Folder, first.Lab = "run1", &deployment.Lab{} }))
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
	f.Add([]byte(`{"lab": {}, "faults": [{"fault": {"verb": "kill", "side": ["osd.1"]}, "incarnation": "7"}]}`))
	f.Add([]byte(`{"compose": {}, "flags": [null]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := parseChanges(text)
		if err != nil {
			return
		}
		cluster := &Cluster{journal: &journal{changes: c}}
		if len(cluster.PoolIDs()) != len(c.Pools) || cluster.stateOf("osd.1") != deployment.Running {
			t.Errorf("%+v", c)
		}
	})
}
