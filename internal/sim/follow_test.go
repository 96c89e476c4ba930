package sim

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/view/pgview"
	"zeph/internal/view/sequence"
)

// student follows PG 1.0 of a live run, as the web UI does.
type student struct {
	t        *testing.T
	live     *Live
	trace    bytes.Buffer
	state    *pgview.Snapshot
	messages []pgview.Envelope // by id
}

func newStudent(t *testing.T, cluster, workload string) *student {
	t.Helper()
	text := fmt.Sprintf("name: one\ncluster: {mons: 3, pg_num: 1, %s}\nworkload: {%s}\n", cluster, workload)
	parsed, err := scenario.Parse("one", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	s := &student{t: t}
	s.live = NewLive(Options{Seed: 1, Scenario: parsed, Trace: &s.trace})
	if err := s.live.Begin(); err != nil {
		t.Fatal(err)
	}
	if err := s.live.Follow("1.0", "", ""); err != nil {
		t.Fatal(err)
	}
	s.until("the first snapshot", func() bool { return s.state != nil })
	return s
}

// until steps from message to message until a condition holds.
func (s *student) until(what string, holds func() bool) {
	s.t.Helper()
	for end := s.live.Now() + 30*time.Second; !holds(); {
		tape, err := s.live.Tape(end, false)
		if err != nil || s.live.Now() >= end {
			s.t.Fatalf("wait for %s: %v: %+v", what, err, s.state)
		}
		for _, instant := range tape.Instants {
			s.state = cmp.Or(instant.State, s.state)
		}
		for _, m := range tape.Messages {
			if m.ID > len(s.messages) {
				s.messages = append(s.messages, m)
			}
			s.messages[m.ID-1] = m
		}
	}
}

func (s *student) do(verb, on, from string) {
	s.t.Helper()
	step := scenario.Step{Do: verb}
	switch {
	case verb == "put" || verb == "get":
		step.Object, step.Value = "x", on
	case step.On.UnmarshalText([]byte(on)) != nil, from != "" && step.From.UnmarshalText([]byte(from)) != nil:
		s.t.Fatalf("%s %s %s: malformed selectors", verb, on, from)
	}
	if setback, err := s.live.DoNow(step); err != nil || setback != "" {
		s.t.Fatalf("%v: %v %s", &step, err, setback)
	}
	before := s.state
	s.until("the effect of "+step.String(), func() bool { return s.state != before })
}

// log returns the states of the entries on the OSD at a position.
func (s *student) log(osd int) string {
	var states []string
	for _, e := range s.state.OSDs[osd].Log {
		states = append(states, e.State)
	}
	return strings.Join(states, " ")
}

func (s *student) awaitLog(osd int, want string) {
	s.t.Helper()
	s.until(fmt.Sprintf("log %d to be %q", osd, want), func() bool { return s.log(osd) == want })
}

// awaitReply waits until the latest operation is done, and returns its value.
func (s *student) awaitReply() string {
	s.t.Helper()
	last := func() pgview.Operation { return s.state.Operations[len(s.state.Operations)-1] }
	s.until("the reply", func() bool { return last().Done })
	if last().Error != "" {
		s.t.Fatal(last().Error)
	}
	return last().Value
}

// compareWithTrace checks that the messages shown as arrived are the ones in the trace, at the same times, and that
// the trace has no other message of the PG.
func (s *student) compareWithTrace() {
	s.t.Helper()
	began := s.live.run.c.began.Microseconds()
	isAt := func(shown, traced int64) bool { return shown+began >= traced && shown+began <= traced+1 } // rounding
	// The trace omits pings, which the messenger answers, and the sending of hints.
	shown := slices.DeleteFunc(slices.Clone(s.messages), func(m pgview.Envelope) bool {
		return m.EndUS == 0 || m.Lost || m.Type == "ping" || m.Type == "map hint"
	})
	if len(shown) < 20 {
		s.t.Errorf("only %d messages are shown", len(shown))
	}
	for line := range bytes.Lines(s.trace.Bytes()) {
		var e sequence.Event
		if err := json.Unmarshal(line, &e); err != nil {
			s.t.Fatal(err)
		}
		if e.T <= began || !slices.Contains([]string{"send", "call", "reply", "fail"}, e.Event) {
			continue
		}
		i := slices.IndexFunc(shown, func(m pgview.Envelope) bool {
			return m.From == e.Peer && m.To == e.Node && m.Type == e.Type && m.Reply == (e.Event == "reply" || e.Event == "fail") &&
				isAt(m.SentUS, e.Sent) && isAt(m.EndUS, e.T)
		})
		if i >= 0 {
			shown = slices.Delete(shown, i, i+1)
		} else if e.PG == "1.0" || e.Type == "failure" {
			s.t.Errorf("the view omits %s", line)
		}
	}
	for _, m := range shown {
		s.t.Errorf("the trace does not have %+v", m)
	}
}

// compareWithReplay checks that the exported scenario repeats the run, although it follows no PG.
func (s *student) compareWithReplay() {
	s.t.Helper()
	done := s.live.Done()
	exported, err := scenario.Parse("exported", done.Format())
	if err != nil {
		s.t.Fatal(err)
	}
	live, again := s.live.Finish(), Run(Options{Seed: 1, Scenario: exported})
	if !live.OK || live.TraceHash != again.TraceHash {
		s.t.Errorf("the run has the trace %s, its repetition %s: %v\n%s", live.TraceHash, again.TraceHash, live.Violations, done.Format())
	}
}

// TestFollowFailover kills the primary while a write has reached only some of the other members.
func TestFollowFailover(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, cluster string
		reached       int    // other members that store the write
		onOldPrimary  string // its log after the others have peered
	}{
		{"the log with the write wins", "osds: 3", 1, "durable durable"},
		{"the primary's entry diverges", "osds: 3", 0, "durable divergent"},
		{"too few shards", "osds: 4, k: 2, size: 4", 1, "durable divergent"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := newStudent(t, c.cluster, "writers: 0, readers: 0")
			osds := s.state.OSDs
			primary, last := osds[0].Name, len(osds)-1
			s.do("put", "A", "")
			s.awaitLog(last, "pending")
			s.awaitReply()
			if left := s.state.OSDs[0].LeaseUS - s.live.Now().Microseconds(); left <= 0 || left > s.state.OSDs[0].LeaseLengthUS {
				t.Errorf("the primary's lease has %d µs left", left)
			}
			held := osds[1+c.reached:]
			for _, o := range held {
				s.do("hold", primary, o.Name)
			}
			s.do("put", "B", "")
			s.awaitLog(0, "durable durable")
			s.awaitLog(c.reached, "durable durable")
			s.do("kill", primary, "")
			s.until("peering", func() bool { return strings.HasPrefix(s.state.OSDs[1].State, "active") })
			if got := s.log(0); got != c.onOldPrimary {
				t.Errorf("the old primary's log is %q, want %q", got, c.onOldPrimary)
			}
			s.awaitReply()
			for _, o := range held {
				s.do("release", primary, o.Name)
			}
			s.do("start", primary, "")
			if strings.Contains(c.onOldPrimary, "divergent") {
				s.awaitLog(0, "durable missing")
			}
			s.until("a clean PG", func() bool { return s.state.OSDs[0].State == "active+clean" })
			for i, o := range s.state.OSDs {
				if s.log(i) != "durable durable" || !slices.Equal(o.Log, s.state.OSDs[0].Log) {
					t.Errorf("%s has the log %+v", o.Name, o.Log)
				}
			}
			s.do("get", "", "")
			if got := s.awaitReply(); got != "B" {
				t.Errorf("the read returns %q", got)
			}
			s.compareWithTrace()
			s.compareWithReplay()
		})
	}
}

// TestFollowUnderLoad follows a PG while the workload uses it, and holds the reply to the user's write.
func TestFollowUnderLoad(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "osds: 4", "writers: 1, readers: 1, think: 100ms")
	primary := s.state.OSDs[0].Name
	s.do("hold", primary, "clients")
	s.do("put", "A", "")
	s.until("a second to pass", func() bool { return s.live.Now() > time.Second })
	if link := s.state.Blocked; s.state.Operations[0].Done || len(link) != 1 || !link[0].Held || link[0].ReleaseFrom != "clients" {
		t.Errorf("%+v", s.state)
	}
	s.do("release", primary, "clients")
	s.awaitReply()
	s.do("cut", primary, "")
	s.until("a new member", func() bool { return s.state.OSDs[0].Down })
	s.compareWithTrace()
	s.compareWithReplay()
}

func TestFollowRejectsUnknownPG(t *testing.T) {
	t.Parallel()
	l := newStudent(t, "osds: 3", "writers: 0, readers: 0").live
	for _, c := range [][3]string{{"1.1"}, {"2.0"}, {"one"}, {"", "nowhere", "x"}} {
		if err := l.Follow(c[0], c[1], c[2]); err == nil || l.run.c.w.follower != nil {
			t.Errorf("%q: %v", c, err)
		}
	}
	if _, err := l.Tape(time.Second, false); err == nil {
		t.Error("there is a tape although no PG is followed")
	}
}

// TestFollowAll follows the objects of two PGs, which must not change the run.
func TestFollowAll(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "osds: 4", "writers: 0, readers: 0")
	if err := s.live.Do(scenario.Step{Do: "create", Pool: "second", PGs: 1, Size: 2}); err != nil {
		t.Fatal(err)
	}
	s.live.Advance(2 * time.Second)
	if err := s.live.FollowAll(); err != nil {
		t.Fatal(err)
	}
	for i, pool := range []string{"sim", "second"} {
		if err := s.live.Do(scenario.Step{Do: "put", Pool: pool, Object: "x", Value: "A"}); err != nil {
			t.Fatal(err)
		}
		s.until("the write", func() bool { return len(s.state.Operations) > i && s.state.Operations[i].Done })
		pg := s.state.Operations[i].PG
		sent := slices.IndexFunc(s.messages, func(m pgview.Envelope) bool { return m.PG == pg && m.Value == "A" })
		if sent < 0 || len(s.state.Up[pg]) != 3-i {
			t.Fatalf("PG %s is on %v, after the messages %+v", pg, s.state.Up[pg], s.messages)
		}
		want := pgview.Replica{PG: pg, Objects: 1, Request: s.messages[sent].Request}
		for _, o := range s.state.OSDs {
			if slices.Contains(o.Replicas, want) != slices.Contains(s.state.Up[pg], o.Name) {
				t.Errorf("PG %s is on %v, but %s has %+v", pg, s.state.Up[pg], o.Name, o.Replicas)
			}
		}
	}
	s.compareWithReplay()
}

func TestFollowAllShowsAddedOSDs(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "osds: 3", "writers: 0, readers: 0")
	if err := s.live.FollowAll(); err != nil {
		t.Fatal(err)
	}
	if err := s.live.Do(scenario.Step{Do: "add", Count: 2, On: scenario.Selectors{{Kind: scenario.Host, N: 3}}}); err != nil {
		t.Fatal(err)
	}
	s.until("both OSDs", func() bool { return len(s.state.OSDs) == 5 })
	for _, o := range s.state.OSDs[3:] {
		if o.Host != "h3" {
			t.Errorf("%s is on host %s, want h3", o.Name, o.Host)
		}
	}
}

// TestGetOnClients partitions the second client, whose read must then wait while the first client is served.
func TestGetOnClients(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "osds: 3", "writers: 0, readers: 0")
	clients := scenario.Selectors{{Kind: scenario.Clients}}
	get := scenario.Step{Do: "get", On: clients, Object: "x"}
	take := func(step scenario.Step) (setback string) {
		setback, err := s.live.DoNow(step)
		if err != nil {
			t.Fatal(err)
		}
		return setback
	}
	take(scenario.Step{Do: "cut", On: clients})
	take(get)
	s.do("put", "A", "")
	s.until("the write", func() bool { return len(s.state.Operations) == 2 && s.state.Operations[1].Done })
	if read := s.state.Operations[0]; read.Done || read.Client != "client.w0" {
		t.Errorf("the read is %+v", read)
	}
	take(scenario.Step{Do: "heal"})
	s.until("the read", func() bool { return s.state.Operations[0].Value == "A" })
	take(scenario.Step{Do: "kill", On: clients})
	if take(get) == "" {
		t.Error("a dead client has accepted a read")
	}
	s.compareWithReplay()
}
