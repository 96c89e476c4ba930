package cutgate

import (
	"bufio"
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
		healed, err := d.Heal("osd.1")
		if fmt.Sprint(healed) != "[osd.1 partitioned from mon.a]" || err != nil {
			t.Errorf("healed %v, %v", healed, err)
		}
		want("one daemon healed", "[osd.0 partitioned from mon.a "+ofRun+"]")
		must(t, d.Renew(run, 10*time.Minute))
		_, err = d.Heal()
		must(t, err)
		time.Sleep(9 * time.Minute)
		want("renewed, and the rest healed", "["+ofRun+"]")
		time.Sleep(time.Minute)
		want("not renewed", "[]")
	})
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
	_, err := d.Heal()
	must(t, err)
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

// A daemon acknowledges the rules for as long as it lives, and writes nothing.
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
	daemon := exec.Command(os.Args[0], "-test.run=^TestAcknowledgement$")
	daemon.Env = append(os.Environ(), variable+"="+string(d))
	_, errIn := daemon.StdinPipe()
	out, errOut := daemon.StdoutPipe()
	must(t, errors.Join(errIn, errOut, daemon.Start()))
	_, err := bufio.NewReader(out).ReadString('\n')
	must(t, err)
	want("osd.10")
	must(t, daemon.Process.Kill())
	_ = daemon.Wait() // reports the kill
	want("osd.1", "osd.10")
	if entries, _ := os.ReadDir(string(d)); len(entries) > 0 {
		t.Errorf("the daemon wrote %v", entries)
	}
}

func FuzzParseFaults(f *testing.F) {
	f.Add([]byte(`[{"side":["osd.0"],"from":["clients"],"way":"out","delay_ns":5,"until":"2030-01-01T00:00:00Z"}]`))
	f.Add([]byte(`[null]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		all, _ := parseFaults(text)
		for _, fault := range all {
			if len(fault.Side) == 0 || fault.Delay < 0 || fault.Affects(fault.Side[0], fault.Side[0]) {
				t.Errorf("%q gives the invalid fault %+v", text, fault)
			}
		}
	})
}
