package fault

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	_ "zeph/internal/test/testenv"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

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
		host := Fault{Verb: Cut, Side: []string{"osd.0", "osd.1"}, From: []string{"mon.a"}}
		run := []Fault{{Verb: Delay, Side: []string{"osd.1"}, From: []string{Clients}, Way: Out, Delay: time.Second}}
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

func TestListOfRelease012(t *testing.T) {
	d := Dir(t.TempDir())
	const old = `[{"side":["osd.0"],"delay_ns":1000000,"until":"2999-01-01T00:00:00Z"}]`
	must(t, os.WriteFile(d.file(), []byte(old), 0o644))
	must(t, d.Start([]Fault{{Verb: Kill, Side: []string{"osd.1"}}}, UntilHealed))
	all, err := d.List()
	if fmt.Sprint(all) != "[osd.0 delayed by 1ms to and from all other daemons and clients osd.1 killed]" {
		t.Errorf("the list has %v, %v", all, err)
	}
	must(t, d.End(all))
	if all, err := d.List(); len(all) > 0 || err != nil {
		t.Errorf("after the end, the list has %v, %v", all, err)
	}
}

func TestFaultsInRecordsOfRelease013(t *testing.T) {
	for text, want := range map[string]string{
		`{"verb":"delay","of":"osd.1","from":["clients"],"way":"out","by":5000000}`: "delay osd.1 from clients (out) by 5ms",
		`{"verb":"fill","of":"osd.1","to":"97 %"}`:                                  "fill osd.1 to 97 %",
		`{"verb":"drop","of":"osd.1","loss":"0.29 %"}`:                              "drop 0.29 % of the packets of osd.1",
		`{"verb":"block","of":"osd.1","text":"cluster.data"}`:                       "block osd.1 at cluster.data",
		`{"verb":"kill","of":"osd.1","power":true}`:                                 "cut the power of osd.1",
	} {
		var f Fault
		if err := json.Unmarshal([]byte(text), &f); err != nil || f.Action() != want {
			t.Errorf("%s: %s, %v; want %s", text, f.Action(), err, want)
		}
	}
}

// Split has the same effect on every link as the fault itself.
func TestSplit(t *testing.T) {
	daemons := []string{"mon.a", "osd.0", "osd.1", "osd.2"}
	for _, from := range [][]string{nil, {Others}, {Clients}, {"osd.1", "osd.2"}, {"osd.0", Others}} {
		for _, side := range [][]string{{"osd.0"}, {"osd.0", "osd.1"}} {
			f := Fault{Verb: Cut, Side: side, From: from, Way: Out}
			for _, near := range daemons {
				for _, far := range append(daemons, Clients) {
					got := slices.ContainsFunc(f.Split(daemons), func(one Fault) bool { return one.Affects(near, far) })
					if got != f.Affects(near, far) {
						t.Errorf("%v: %v differs from %s to %s", f, f.Split(daemons), near, far)
					}
				}
			}
		}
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
	for _, f := range []Fault{{Verb: Cut}, {Verb: "melt", Side: side}, {Verb: Cut, Side: side, Way: "up"}, {Verb: Delay, Side: side, Delay: -1}} {
		if d.Start([]Fault{f}, time.Hour) == nil {
			t.Errorf("%+v is accepted", f)
		}
	}
	if d.Start([]Fault{{Verb: Cut, Side: side}}, 0) == nil {
		t.Error("a fault without a duration is accepted")
	}
	must(t, os.WriteFile(d.file(), []byte("[{"), 0o644))
	if _, err := d.List(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a corrupt file: %v", err)
	}
	must(t, d.Clear())
	must(t, d.Start([]Fault{{Verb: Cut, Side: side}}, time.Hour))
}

func TestConcurrentWriters(t *testing.T) {
	d := Dir(t.TempDir())
	var wg sync.WaitGroup
	for id := range 20 {
		wg.Go(func() {
			if err := d.Start([]Fault{{Verb: Cut, Side: []string{fmt.Sprint("osd.", id)}}}, time.Hour); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if all, err := d.List(); len(all) != 20 {
		t.Errorf("%d of 20 faults are left: %v", len(all), err)
	}
}

// A daemon acknowledges the list for as long as it lives, and writes nothing. Its start ends an earlier kill. A pause
// ends when the daemon shows that it is running, whoever has resumed it, and a disk fault when the process exits.
func TestPresence(t *testing.T) {
	if d := Dir(os.Getenv(DirEnv)); d != "" && os.Getenv("ZEPH_TEST_DAEMON") != "" {
		d.Acknowledge("osd.1")
		d.Acknowledge("osd.1")
		fmt.Println("ready")
		for in := bufio.NewScanner(os.Stdin); in.Scan(); fmt.Println("read") {
			(&Reader{Dir: d, Daemon: "osd.1"}).Gated()
		}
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
	daemon := exec.Command(os.Args[0], "-test.run=^TestPresence$")
	daemon.Env = append(os.Environ(), DirEnv+"="+string(d), "ZEPH_TEST_DAEMON=yes")
	in, errIn := daemon.StdinPipe()
	out, errOut := daemon.StdoutPipe()
	must(t, errors.Join(errIn, errOut, daemon.Start()))
	replies := bufio.NewScanner(out)
	replies.Scan()
	want("osd.10")
	wantListed := func(text string) {
		t.Helper()
		if all, err := d.List(); fmt.Sprint(all) != text {
			t.Errorf("the list has %v, %v; want %s", all, err, text)
		}
	}
	must(t, d.Start([]Fault{{Verb: Stick, Side: []string{"osd.1"}}}, UntilHealed))
	for range 2 {
		time.Sleep(2 * time.Millisecond) // stamps are in milliseconds
		must(t, d.Start([]Fault{{Verb: Pause, Side: []string{"osd.1"}}}, UntilHealed))
		wantListed("[osd.10 killed osd.1 stuck on a hung disk osd.1 paused]")
		fmt.Fprintln(in)
		replies.Scan()
		wantListed("[osd.10 killed osd.1 stuck on a hung disk]")
	}
	must(t, daemon.Process.Kill())
	_ = daemon.Wait() // reports the kill
	want("osd.1", "osd.10")
	wantListed("[osd.10 killed]")
	if entries, _ := os.ReadDir(string(d)); len(entries) != 3 { // the list, its history and the lock
		t.Errorf("the daemon has written a file: %v", entries)
	}
}

func FuzzParseFaults(f *testing.F) {
	f.Add([]byte(`[{"side":["osd.0"],"from":["clients"],"way":"out","delay_ns":5,"until":"2030-01-01T00:00:00Z"}]`))
	f.Add([]byte(`[null]`))
	f.Add([]byte(`{"faults":[{"verb":"kill","side":["osd.0"]}],"events":[{"text":"a"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		all, _ := parseFaults(text)
		rest, _ := parseHistory(text)
		for _, fault := range append(all, rest.Active...) {
			if len(fault.Side) == 0 || fault.Delay < 0 || fault.Affects(fault.Side[0], fault.Side[0]) {
				t.Errorf("%q gives the invalid fault %+v", text, fault)
			}
		}
	})
}
