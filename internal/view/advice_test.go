package view

import (
	"slices"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// partitioned returns running daemons, of which those in side are cut off from the rest.
func partitioned(side ...string) (daemons []Daemon) {
	names := strings.Fields("mon.a mon.b mon.c osd.0 osd.1 osd.2 osd.3 osd.4 osd.5")
	for _, name := range names {
		sameSide := func(other string) bool { return slices.Contains(side, name) == slices.Contains(side, other) }
		daemons = append(daemons, Daemon{Name: name, State: Runs, CutFrom: slices.DeleteFunc(slices.Clone(names), sameSide)})
	}
	MarkSides(daemons, [][]string{side})
	return daemons
}

func TestPartitionIsNoCrash(t *testing.T) {
	t.Parallel()
	noPlace := func(s *status.Status) { s.OSDs.NoPlace, s.OSDs.Down[0].Silent = true, true }
	crashed := partitioned("osd.2")
	crashed[6].State = Dead
	for _, c := range []struct {
		daemons          []Daemon
		headline, advice string
	}{
		{partitioned("osd.2", "osd.3"), "osd.2 and osd.3 are partitioned", "heal the partition that cuts off osd.2, osd.3:"},
		{crashed, "osd.2 and osd.3 are down", "heal the partition that cuts off osd.2; start osd.3:"},
		{partitioned("osd.2"), "osd.2 and osd.3 are down", "heal the partition that cuts off osd.2; wait for osd.3 to rejoin:"},
		{nil, "osd.2 and osd.3 are down", "resume osd.2 if paused, otherwise check the network or restart; start osd.3 (if running"},
	} {
		v := JudgeFrame(&Frame{Status: cluster(down(2, 3), noPlace), Daemons: c.daemons})
		if v.Headline != c.headline || !strings.HasPrefix(v.Next.Detail, c.advice) {
			t.Errorf("got %q, %q\nwant %q, %q", v.Headline, v.Next.Detail, c.headline, c.advice)
		}
	}
}

func TestAdvise(t *testing.T) {
	t.Parallel()
	const waiting = "resume or start the OSDs that they are waiting for: osd.2, osd.3"
	given := []status.Check{
		{Code: "PG_AVAILABILITY", Next: []string{"zeph osd tree", waiting}, Remedies: []status.Remedy{
			{Kind: status.Inspect}, {Step: 1, Kind: status.Revive, Daemons: []string{"osd.2", "osd.3"}, MayBePaused: true},
		}},
		{Code: "MON_DOWN", Next: []string{"restart mon.c, resume it if it is paused, or find out why mon.a cannot reach it"},
			Remedies: []status.Remedy{{Kind: status.Revive, Daemons: []string{"mon.c"}}}},
	}
	got := Advise(given, partitioned("osd.2", "osd.3", "mon.c"))
	if !slices.Equal(got[0].Next, []string{"zeph osd tree", "heal the partition that cuts off osd.2, osd.3"}) ||
		got[1].Next[0] != "heal the partition that cuts off mon.c" || given[0].Next[1] != waiting {
		t.Errorf("in a lab: %+v", got)
	}
	if got := Advise(given, nil)[0].Next[1]; !strings.HasPrefix(got, waiting) || !strings.Contains(got, "partition") {
		t.Errorf("elsewhere: %q", got)
	}
}

func TestLabAdvisesItsOwnCommands(t *testing.T) {
	t.Parallel()
	const start = "start osd.1 again on host h2: systemctl start zeph-osd@1, or in a lab: zeph lab osd start 1"
	const inLab = "start osd.1 again on host h2: zeph lab osd start 1"
	revive := status.Remedy{Kind: status.Revive, Daemons: []string{"osd.1"}, InLab: inLab}
	for _, c := range []struct {
		code, given string
		remedy      status.Remedy
		state       State
		want        string
	}{
		{"OSD_DOWN", start, revive, Dead, "start osd.1: zeph lab osd start 1"},
		{"OSD_DOWN", start, revive, Runs, inLab},
		{"OSD_DOWN", start, revive, Paused, "resume osd.1: zeph lab osd resume 1"},
		{"OSD_DOWN", "if its process is running, find out why; otherwise " + start, revive, Dead, "start osd.1: zeph lab osd start 1"},
		{"OSD_DOWN", "start osd.1 with an empty data directory", status.Remedy{}, Dead, "start osd.1 with an empty data directory"},
		{"MON_DOWN", "restart mon.c, resume it if it is paused, or find out why mon.a cannot reach it",
			status.Remedy{Kind: status.Revive, Daemons: []string{"mon.c"}}, Dead, "start mon.c: zeph lab mon start c"},
		{"TOO_FEW_OSDS", "add OSDs with zeph-osd mkfs, or in a lab: zeph lab osd add",
			status.Remedy{InLab: "add OSDs: zeph lab osd add"}, Runs, "add OSDs: zeph lab osd add"},
	} {
		given := []status.Check{{Code: c.code, Next: []string{c.given}, Remedies: []status.Remedy{c.remedy}}}
		daemons := []Daemon{{Name: "osd.1", State: c.state}, {Name: "mon.c", State: c.state}}
		if got := Advise(given, daemons)[0].Next[0]; got != c.want {
			t.Errorf("%s: got %q, want %q", c.state, got, c.want)
		}
		if got := Advise(given, nil)[0].Next[0]; got != c.given {
			t.Errorf("outside a lab: got %q, want %q", got, c.given)
		}
	}
}

func TestShortPoolComesFirst(t *testing.T) {
	t.Parallel()
	s := cluster(states(status.StateCount{State: "undersized+peered", Count: 32}), checks(
		status.Check{Code: "PG_AVAILABILITY", Severity: status.Err, Summary: "32 PGs are not serving clients", Next: []string{"wait"}},
		status.Check{Code: "POOL_TOO_FEW_PLACES", Severity: status.Warn,
			Shortage: &status.Shortage{Pool: "archive", Domain: "host", Needs: 6, Has: 3, Erasure: true}},
	))
	if first := Advise(s.Health.Checks, nil)[0]; first.Summary != "pool archive needs 6 hosts, has 3" {
		t.Errorf("%+v", first)
	}
	if v := Judge(s); v.Headline != "Pool archive needs 6 hosts, has 3" || v.Detail != "" || !strings.HasPrefix(v.Next.Detail, "add 3 hosts") {
		t.Errorf("%+v", v)
	}
}

func TestSlowPingsAreNotCalledServed(t *testing.T) {
	for _, c := range []struct {
		summary string
		facts   *status.SlowPings
		want    string
	}{
		{"reworded", &status.SlowPings{OSDs: []osdmap.OSDID{2}, BlocksReads: true}, "Some reads are blocked"},
		{"reworded", &status.SlowPings{OSDs: []osdmap.OSDID{2}}, "Some operations are slow"},
	} {
		s := cluster(checks(status.Check{Code: slowPingsCode, Severity: status.Warn, Summary: c.summary, SlowPings: c.facts}))
		if got := Judge(s).Clients; got.Text != c.want || got.Level == Good {
			t.Errorf("%s: clients: %+v, want %q", c.summary, got, c.want)
		}
		if got := Advise(s.Health.Checks, nil)[0].SlowPings.OSDs; !slices.Equal(got, []osdmap.OSDID{2}) {
			t.Errorf("%s: the slow OSDs are %v", c.summary, got)
		}
	}
}

// A step that is reworded has the commands of its new text, and no others.
func TestCommandsFollowTheText(t *testing.T) {
	const installed, inLab = "systemctl start zeph-osd@2", "zeph lab osd start 2"
	given := []status.Check{{
		Code: "OSD_DOWN", Next: []string{"start osd.2: " + installed + ", or in a lab: " + inLab},
		Remedies: []status.Remedy{{Kind: status.Revive, Daemons: []string{"osd.2"}, InLab: "start osd.2: " + inLab}},
		Commands: []status.Command{{Text: installed}, {Text: inLab}},
	}}
	for _, c := range []struct {
		daemons []Daemon
		want    []status.Command
	}{
		{[]Daemon{{Name: "osd.2", State: Dead}}, []status.Command{{Text: inLab}}},
		{[]Daemon{{Name: "osd.2", State: Paused}}, []status.Command{{Text: "zeph lab osd resume 2"}}},
		{[]Daemon{{Name: "osd.2", State: Runs, CutFrom: []string{"mon.a"}, Cut: CutOff}, {Name: "mon.a", State: Runs}}, nil},
		{nil, []status.Command{{Text: installed}, {Text: inLab}}},
	} {
		if got := Advise(given, c.daemons)[0].Commands; !slices.Equal(got, c.want) {
			t.Errorf("%v: got %v, want %v", c.daemons, got, c.want)
		}
	}
}

// Under Compose, a fault tells who is partitioned, but not which other processes are running.
func TestPresumedDaemons(t *testing.T) {
	daemons := []Daemon{
		{Name: "osd.1", State: Runs, Presumed: true, CutFrom: []string{"osd.2", "osd.3"}, Cut: CutOff},
		{Name: "osd.2", State: Runs, Presumed: true, CutFrom: []string{"osd.1"}},
		{Name: "osd.3", State: Runs, Presumed: true, CutFrom: []string{"osd.1"}},
	}
	given := []status.Check{{
		Code: "PG_DEGRADED", Next: []string{"start them", "add OSDs"},
		Remedies: []status.Remedy{{Kind: status.Revive, Daemons: []string{"osd.1", "osd.2"}}, {Step: 1, InLab: "zeph lab osd add"}},
	}}
	want := []string{"heal the partition that cuts off osd.1; start osd.2 (if running, check the network)", "add OSDs"}
	if got := Advise(given, daemons)[0].Next; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAdviceAfterInjectedCorruption(t *testing.T) {
	t.Parallel()
	daemons := partitioned()
	daemonNamed(daemons, "osd.3").Corrupted = true
	for _, c := range []struct {
		osds       []string // that have read corrupt data; older monitors do not say
		isInjected bool
	}{
		{[]string{"osd.3"}, true},
		{[]string{"osd.3", "osd.4"}, false},
		{nil, false},
	} {
		s := cluster(func(s *status.Status) {
			s.Health.Checks = []status.Check{{
				Code: "OSD_TOO_MANY_REPAIRS", Severity: status.Warn, Why: "a disk is failing",
				Next:     []string{"zeph osd stats 3", "run smartctl"},
				Remedies: []status.Remedy{{Kind: status.Inspect}, {Step: 1, Daemons: c.osds}},
			}}
		})
		v := JudgeFrame(&Frame{Status: s, Daemons: daemons})
		for _, text := range []string{v.Detail, v.Next.Detail, strings.Join(Advise(s.Health.Checks, daemons)[0].Next, "; ")} {
			if strings.Contains(text, "injected") != c.isInjected || (v.Next.Text == needsAction) == c.isInjected {
				t.Errorf("with corrupt reads on %q: %q, %q", c.osds, v.Next.Text, text)
			}
		}
	}
}
