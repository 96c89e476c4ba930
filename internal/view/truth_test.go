package view

import (
	"fmt"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// lab returns the frame of a healthy lab with the given changes applied. The lab has three monitors, four OSDs and four
// PGs, and each OSD holds two PGs.
func lab(changes ...func(*Frame)) *Frame {
	f := &Frame{Status: cluster(), Tree: &status.OSDTree{}, PGs: &status.PGList{}}
	f.Status.PGs.Total = 4
	for _, name := range []string{"a", "b", "c"} {
		f.Daemons = append(f.Daemons, Daemon{Name: "mon." + name, State: Runs})
	}
	for id := range 4 {
		name := fmt.Sprint("osd.", id)
		f.Daemons = append(f.Daemons, Daemon{Name: name, State: Runs})
		f.Tree.Nodes = append(f.Tree.Nodes, status.TreeNode{ID: int32(id), Name: name, Type: "osd", Status: "up"})
		f.PGs.PGs = append(f.PGs.PGs, status.PG{State: "active+clean", Primary: osdmap.OSDID(id),
			Acting: []osdmap.OSDID{osdmap.OSDID(id), osdmap.OSDID((id + 1) % 4)}})
	}
	f.Status.OSDs.Up = 4
	for _, change := range changes {
		change(f)
	}
	return f
}

// daemon returns a change that modifies a daemon's process state.
func daemon(name string, change func(*Daemon)) func(*Frame) {
	return func(f *Frame) {
		for i := range f.Daemons {
			if f.Daemons[i].Name == name {
				change(&f.Daemons[i])
			}
		}
	}
}

func state(name string, s State) func(*Frame) {
	return daemon(name, func(d *Daemon) { d.State = s })
}

// noticed returns a change that marks an OSD down in the frame, as if the monitors had noticed its failure.
func noticed(id osdmap.OSDID) func(*Frame) {
	return func(f *Frame) { down(id)(f.Status); f.Tree.Nodes[id].Status = "down"; f.Status.OSDs.Up-- }
}

func waiting(ms int64) func(*Frame) {
	return func(f *Frame) { f.Clients = []Client{{Name: "w0"}, {Name: "w1", Op: "write reg.4", WaitsMS: ms}} }
}

// unreported changes a frame to one from a leader that has just been elected.
func unreported(f *Frame) {
	f.Status.Known, f.Status.PGs.States = false, []status.StateCount{{State: "unknown", Count: 4}}
	for i := range f.PGs.PGs {
		f.PGs.PGs[i].State = "unknown"
	}
}

func peeringFor(seconds int64) func(*Frame) {
	return func(f *Frame) { f.PGs.PGs[0].State, f.PGs.PGs[0].Seconds = "peering", seconds }
}

func noLeader(f *Frame) { f.Status, f.Tree, f.PGs = nil, nil, nil }

func TestJudgeFrame(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		frame *Frame
		want  [4]string // headline, data, clients, next
	}{
		{"healthy", lab(waiting(3)), [4]string{"All is well", "Safe", "Served", "Nothing to do"}},
		{"an OSD is dead", lab(state("osd.3", Dead)), [4]string{"osd.3 is dead", "Only one copy left in 2 of 4 PGs", "Blocked in 2 of 4 PGs", "Other OSDs will report it"}},
		{"the map shows it", lab(state("osd.3", Dead), noticed(3)), [4]string{"osd.3 is down", "Safe", "Served", "Recovery starts in 23 s"}},
		{
			"one is out, and the map does not show the next", lab(state("osd.3", Dead), noticed(3), noticed(2), state("osd.1", Dead), func(f *Frame) { firstIsOut(f.Status) }),
			[4]string{"osd.1 is dead, osd.2 is down", "Only one copy left in 2 of 4 PGs", "Blocked in 2 of 4 PGs", "Other OSDs will report it"},
		},
		{"two are dead", lab(state("osd.3", Dead), state("osd.0", Dead)), [4]string{"osd.0 and osd.3 are dead", "Unavailable in 1 of 4 PGs", "Blocked in 3 of 4 PGs", "Other OSDs will report it"}},
		{
			"the map shows one of them", lab(state("osd.3", Dead), noticed(3), state("osd.1", Paused)),
			[4]string{"osd.1 is paused, osd.3 is down", "Only one copy left in 2 of 4 PGs", "Blocked in 2 of 4 PGs", "Other OSDs will report it"},
		},
		{
			"all have another trouble", lab(state("osd.0", Dead), state("osd.1", Hung), state("osd.2", Paused), daemon("osd.3", func(d *Daemon) { d.Disk = "stuck" })),
			[4]string{"4 OSDs are not working", "Unavailable in 4 of 4 PGs", "Blocked in 4 of 4 PGs", "Needs your action"},
		},
		{
			"cut off", lab(cut("osd.2", "")),
			[4]string{"osd.2 is cut off", "Only one copy left in 2 of 4 PGs", "Blocked in 2 of 4 PGs", "Other OSDs will report it"},
		},
		{
			"a link is cut", lab(cut("osd.2", "osd.0")),
			[4]string{"osd.2 is cut off from osd.0", "Safe", "Served", "Nothing to do"},
		},
		{
			"a link within a PG is cut", lab(cut("osd.2", "osd.1")),
			[4]string{"osd.2 is cut off from osd.1", "Safe", "Blocked in 1 of 4 PGs", "Not known yet"},
		},
		{
			"the larger side is cut off", lab(cut("osd.0 osd.1 osd.2", "")),
			[4]string{"osd.0, osd.1 and osd.2 are cut off", "Only one copy left in 2 of 4 PGs", "Blocked in 2 of 4 PGs", "Other OSDs will report it"},
		},
		{"a monitor is cut off", lab(cut("mon.b", "")), [4]string{"mon.b is cut off", "Safe", "Served", "Nothing to do"}},
		{
			"clients cannot reach an OSD", lab(daemon("osd.2", func(d *Daemon) { d.CutFromClients = true })),
			[4]string{"Clients blocked in 1 of 4 PGs", "Safe", "Blocked in 1 of 4 PGs", "Not known yet"},
		},
		{
			"a new leader has no reports", lab(unreported),
			[4]string{"The monitors are collecting reports", "Not known yet", "Not known yet", "Not known yet"},
		},
		{"a PG has started to peer", lab(peeringFor(0)), [4]string{"All is well", "Safe", "May be blocked in 1 of 4 PGs", "Nothing to do"}},
		{"a PG keeps peering", lab(peeringFor(5)), [4]string{"Clients blocked in 1 of 4 PGs", "Safe", "Blocked in 1 of 4 PGs", "Not known yet"}},
		{
			"a new OSD has no process yet", lab(func(f *Frame) { f.Daemons = append(f.Daemons, Daemon{Name: "osd.4", State: Starting}) }),
			[4]string{"osd.4 is starting", "Safe", "Served", "Nothing to do"},
		},
		{
			"two slow disks", lab(daemon("osd.1", func(d *Daemon) { d.Disk = "slow" }), daemon("osd.2", func(d *Daemon) { d.Disk = "slow" })),
			[4]string{"The disks of osd.1, osd.2 are slow", "Safe", "Served", "Nothing to do"},
		},
		{"a slow disk", lab(daemon("osd.2", func(d *Daemon) { d.Disk = "slow" })), [4]string{"The disk of osd.2 is slow", "Safe", "Served", "Nothing to do"}},
		{"a monitor is dead", lab(state("mon.b", Dead)), [4]string{"mon.b is dead", "Safe", "Served", "Nothing to do"}},
		{"a client waits for no known reason", lab(waiting(2500)), [4]string{"Clients blocked", "Safe", "Blocked", "Not known yet"}},
		{"an election", lab(noLeader, state("mon.a", Dead), waiting(3)), [4]string{"No monitor quorum", "Not known", "Served", "Another monitor will take over"}},
		{"no majority", lab(noLeader, state("mon.a", Dead), state("mon.b", Paused), waiting(2500)), [4]string{"No monitor quorum", "Not known", "Blocked", "Needs your action"}},
		{"a cluster that is no lab", &Frame{Status: cluster()}, [4]string{"All is well", "Safe", "Served", "Nothing to do"}},
	} {
		v := JudgeFrame(c.frame)
		if got := [4]string{v.Headline, v.Data.Text, v.Clients.Text, v.Next.Text}; got != c.want {
			t.Errorf("%s:\ngot  %q\nwant %q", c.name, got, c.want)
		}
	}
	for process, want := range map[State]string{Paused: "resume osd.3", Dead: "start osd.3"} {
		f := lab(state("osd.3", process), noticed(3))
		f.Status.OSDs.NoPlace, f.Status.OSDs.Down[0].Silent = true, true
		if got := JudgeFrame(f).Next.Detail; got != want+": CRUSH finds no other OSDs for their copies" {
			t.Errorf("a silent OSD that is %s: got %q, want %q", process, got, want)
		}
	}
	needTwo := func(f *Frame) {
		for i := range f.PGs.PGs {
			f.PGs.PGs[i].MinSize = 2
		}
	}
	if got, want := JudgeFrame(lab(state("osd.3", Dead))).Next.Detail, "once it is marked down, the PGs continue without it"; got != want {
		t.Errorf("enough copies are left: got %q, want %q", got, want)
	}
	if got, want := JudgeFrame(lab(state("osd.3", Dead), needTwo)).Next.Detail, "2 of 4 PGs cannot continue without it: too few copies"; got != want {
		t.Errorf("too few copies are left: got %q, want %q", got, want)
	}
	if got, want := JudgeFrame(lab(waiting(2500))).Clients.Detail, "for 2 s, such as w1: write reg.4"; got != want {
		t.Errorf("the client that waits longest: got %q, want %q", got, want)
	}
}

func TestClientsByPGState(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		states       []string
		text, detail string
	}{
		{[]string{"active+laggy"}, "Cannot read in 1 of 4 PGs", ""},
		{[]string{"stale+peering"}, "Blocked in 1 of 4 PGs", ""},
		{[]string{"stale+active+laggy"}, "Blocked in 1 of 4 PGs", ""},
		{[]string{"down", "active+laggy", "active+laggy"}, "Blocked in 1 of 4 PGs", "reads also wait in 2 other PGs"},
	} {
		f := lab()
		for i, state := range c.states {
			f.PGs.PGs[i].State = state
		}
		if got := JudgeFrame(f).Clients; got.Text != c.text || got.Detail != c.detail {
			t.Errorf("%v: got %q, %q, want %q, %q", c.states, got.Text, got.Detail, c.text, c.detail)
		}
	}
}

func TestSimulatedClients(t *testing.T) {
	t.Parallel()
	rate := func(f *Frame) { f.ClientOps = new(uint64(250)) }
	believed := func(f *Frame) { f.Status.IO.ReadOps = 9 }
	stopped := func(f *Frame) { f.PGStates = map[string]string{"1.0": "active+clean", "1.1": "inactive"} }
	for _, c := range []struct {
		name         string
		frame        *Frame
		text, detail string
	}{
		{"just started", lab(waiting(0), believed), "Served", ""},
		{"with a leader", lab(waiting(0), believed, rate), "Served", "250 operations per second"},
		{"without one", lab(waiting(0), noLeader, rate), "Served", "250 operations per second, since reads and writes need no monitor"},
		{"a PG has stopped", lab(waiting(0), noLeader, rate, stopped), "Blocked", "PGs that have lost an OSD wait for a new map"},
	} {
		if got := JudgeFrame(c.frame).Clients; got.Text != c.text || got.Detail != c.detail {
			t.Errorf("%s: got %q, %q, want %q, %q", c.name, got.Text, got.Detail, c.text, c.detail)
		}
	}
}
