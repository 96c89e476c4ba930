package cutgate

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

func TestLifetimes(t *testing.T) {
	d := Dir(t.TempDir())
	bubble.Test(t, func(t *testing.T) {
		want := func(step, text string) {
			t.Helper()
			all, err := d.List()
			if got := fmt.Sprint(all); got != text || err != nil {
				t.Errorf("%s: %s, %v; want %s", step, got, err, text)
			}
		}
		host := Fault{Side: []string{"osd.0", "osd.1"}, From: []string{"mon.a"}}
		run := []Fault{{Side: []string{"osd.1"}, From: []string{Clients}, Way: Out, Delay: time.Second}}
		const ofRun = "osd.1 delayed by 1s when sending to clients"

		must(t, d.Start([]Fault{host}, time.Minute))
		must(t, d.Start([]Fault{host}, time.Hour))
		must(t, d.Renew(run, 10*time.Minute))
		time.Sleep(5 * time.Minute)
		want("started twice", "[osd.0, osd.1 partitioned from mon.a "+ofRun+"]")
		all, err := d.List()
		must(t, err)
		all[0].Side = []string{"osd.1"}
		must(t, d.End(all[:1]))
		want("one daemon healed", "[osd.0 partitioned from mon.a "+ofRun+"]")
		must(t, d.Renew(run, 10*time.Minute))
		all[0].Side = []string{"osd.0"}
		must(t, d.End(all[:1]))
		time.Sleep(9 * time.Minute)
		want("renewed, and the rest healed", "["+ofRun+"]")
		time.Sleep(time.Minute)
		want("not renewed", "[]")
		wantEvents(t, d,
			"fault injected at 00:00:00.000 UTC: osd.0, osd.1 partitioned from mon.a, for 1m0s",
			"fault ended at 00:00:00.000 UTC (replaced): osd.0, osd.1 partitioned from mon.a",
			"fault injected at 00:00:00.000 UTC: osd.0, osd.1 partitioned from mon.a, for 1h0m0s",
			"fault injected at 00:00:00.000 UTC: "+ofRun+", by a chaos run",
			"fault ended at 00:05:00.000 UTC (healed): osd.1 partitioned from mon.a",
			"fault ended at 00:05:00.000 UTC (healed): osd.0 partitioned from mon.a",
			"fault ended at 00:15:00.000 UTC (expired): "+ofRun)
	})
}

func wantEvents(t *testing.T, d Dir, want ...string) {
	t.Helper()
	events, err := d.Events()
	if !slices.EqualFunc(events, want, func(e Event, text string) bool { return e.Text == text }) {
		t.Errorf("events %v, %v; want %q", events, err, want)
	}
}

// Daemons of release 0.13 accept only network faults in faults.json, and need their expiry.
func TestFileOfRelease012(t *testing.T) {
	d := Dir(t.TempDir())
	const old = `[{"side":["osd.0"],"delay_ns":1000000,"until":"2999-01-01T00:00:00Z"}]`
	must(t, os.WriteFile(d.file(), []byte(old), 0o644))
	must(t, d.Start([]Fault{{Verb: Kill, Side: []string{"osd.1"}}, {Side: []string{"osd.2"}}}, UntilHealed))
	if all, err := d.List(); len(all) != 3 || all[0].Verb != Delay {
		t.Errorf("the list has %v, %v", all, err)
	}
	var seen []struct{ Until time.Time }
	text, err := os.ReadFile(d.file())
	must(t, errors.Join(err, json.Unmarshal(text, &seen)))
	if len(seen) != 2 || seen[1].Until.Before(time.Now()) {
		t.Errorf("faults.json has %s", text)
	}
}

func TestReplaces(t *testing.T) {
	a, b := []string{"osd.0"}, []string{"osd.1"}
	old := Fault{Verb: Delay, Side: a, From: b, Way: Out, Delay: time.Second}
	for _, c := range []struct {
		f    Fault
		want bool
	}{
		{Fault{Verb: Delay, Side: a, From: b, Way: Out, Delay: 1}, true},
		{Fault{Verb: Delay, Side: a, From: b, Delay: 1}, true},
		{Fault{Verb: Delay, Side: b, From: a, Way: In, Delay: 1}, true},
		{Fault{Verb: Delay, Side: b, From: a, Way: Out, Delay: 1}, false},
		{Fault{Verb: Delay, Side: a, From: b, Way: In, Delay: 1}, false},
		{Fault{Verb: Delay, Side: a, From: b, Delay: 1, OfRun: true}, false},
		{Fault{Verb: Cut, Side: a, From: b}, false},
		{Fault{Verb: Kill, Side: a}, false},
	} {
		if got := c.f.Replaces(&old); got != c.want {
			t.Errorf("%v replaces %v: %v", c.f, old, got)
		}
	}
}

func TestBadFaults(t *testing.T) {
	d, side := Dir(t.TempDir()), []string{"osd.0"}
	for _, f := range []Fault{{}, {Side: side, Way: "up"}, {Side: side, Delay: -1}} {
		if d.Start([]Fault{f}, time.Hour) == nil {
			t.Errorf("%+v is accepted", f)
		}
	}
	if d.Start([]Fault{{Side: side}}, 0) == nil {
		t.Error("a fault without a duration is accepted")
	}
	must(t, os.WriteFile(d.file(), []byte("[{"), 0o644))
	if _, err := d.List(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a corrupt file: %v", err)
	}
	must(t, d.Clear())
	must(t, d.Start([]Fault{{Side: side}}, time.Hour))
}

func TestConcurrentWriters(t *testing.T) {
	d := Dir(t.TempDir())
	var wg sync.WaitGroup
	for id := range 20 {
		wg.Go(func() {
			if err := d.Start([]Fault{{Side: []string{fmt.Sprint("osd.", id)}}}, time.Hour); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if all, err := d.List(); len(all) != 20 {
		t.Errorf("%d of 20 faults are left: %v", len(all), err)
	}
}

// A daemon acknowledges the rules for as long as it lives, and writes nothing. Its start ends an earlier kill, but it can
// itself be paused.
func TestAcknowledgement(t *testing.T) {
	const variable = "ZEPH_TEST_GATE_DIR"
	if dir := os.Getenv(variable); dir != "" {
		t.Setenv(DirEnv, dir)
		Wrap(&pipes{}, "osd.1")
		Wrap(&pipes{}, "osd.1")
		fmt.Println("ready")
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	d := Dir(t.TempDir())
	want := func(names ...string) {
		t.Helper()
		if got, err := d.Ungated([]string{"osd.1", "osd.10"}); !slices.Equal(got, names) {
			t.Errorf("ungated: %v, %v; want %v", got, err, names)
		}
	}
	must(t, d.Start([]Fault{{Verb: Kill, Side: []string{"osd.1"}}, {Verb: Kill, Side: []string{"osd.10"}}}, UntilHealed))
	daemon := exec.Command(os.Args[0], "-test.run=^TestAcknowledgement$")
	daemon.Env = append(os.Environ(), variable+"="+string(d))
	_, errIn := daemon.StdinPipe()
	out, errOut := daemon.StdoutPipe()
	must(t, errors.Join(errIn, errOut, daemon.Start()))
	_, err := bufio.NewReader(out).ReadString('\n')
	must(t, err)
	want("osd.10")
	must(t, d.Start([]Fault{{Verb: Pause, Side: []string{"osd.1"}}}, UntilHealed))
	if all, err := d.List(); fmt.Sprint(all) != "[osd.10 killed osd.1 paused]" {
		t.Errorf("the list has %v, %v", all, err)
	}
	must(t, daemon.Process.Kill())
	_ = daemon.Wait() // reports the kill
	want("osd.1", "osd.10")
	if entries, _ := os.ReadDir(string(d)); len(entries) != 2 { // injected.json and the lock
		t.Errorf("the daemon has written a file: %v", entries)
	}
}

func FuzzParseFaults(f *testing.F) {
	f.Add([]byte(`[{"side":["osd.0"],"from":["clients"],"way":"out","delay_ns":5,"until":"2030-01-01T00:00:00Z"}]`))
	f.Add([]byte(`[null]`))
	f.Add([]byte(`{"faults":[{"verb":"kill","side":["osd.0"]}],"events":[{"text":"a"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		all, _ := parseFaults(text)
		rest, _ := parseRecord(text)
		for _, fault := range append(all, rest.Faults...) {
			if len(fault.Side) == 0 || fault.Delay < 0 || fault.Affects(fault.Side[0], fault.Side[0]) {
				t.Errorf("%q gives the invalid fault %+v", text, fault)
			}
		}
	})
}
