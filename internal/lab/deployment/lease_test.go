package deployment

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/test/bubble"
	_ "zeph/internal/test/testenv"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantFaults(t *testing.T, r List, step string, n int) {
	t.Helper()
	if all, err := r.List(); len(all) != n || err != nil {
		t.Errorf("%s: %v, %v; want %d faults", step, all, err, n)
	}
}

func TestLease(t *testing.T) {
	parent := t.TempDir()
	dir := fault.Dir(filepath.Join(parent, "faults"))
	must(t, os.Mkdir(string(dir), 0o755))
	bubble.Test(t, func(t *testing.T) {
		var l Lease
		f := fault.Fault{Verb: fault.Cut}.On("osd.0")
		must(t, errors.Join(l.Add(dir, f), l.Add(dir, f)))
		time.Sleep(10 * leaseTime)
		must(t, l.Remove(f))
		wantFaults(t, dir, "renewed, and one of two removed", 1)

		away := filepath.Join(parent, "away")
		must(t, os.Rename(string(dir), away))
		time.Sleep(leaseTime + time.Second)
		wantFaults(t, fault.Dir(away), "not renewed", 0)
		must(t, os.Rename(away, string(dir)))
		time.Sleep(2 * renewInterval)
		if err := l.Clear(); err == nil || !strings.Contains(err.Error(), "expired early") {
			t.Errorf("the lapse is reported as %v", err)
		}
		time.Sleep(2 * renewInterval)
		wantFaults(t, dir, "cleared", 0)
	})
}

// The helper of a killed run ends that run's faults, and no others.
func TestHelperOutlivesRun(t *testing.T) {
	dir := fault.Dir(t.TempDir())
	in, toHelper := io.Pipe()
	fromHelper, out := io.Pipe()
	done := make(chan error, 1)
	go func() { done <- Serve(dir, in, out) }()
	replies := json.NewDecoder(fromHelper)
	for _, do := range []string{"start", "renew", "explode"} {
		faults := []fault.Fault{fault.Fault{Verb: fault.Cut}.On("osd.0")}
		must(t, json.NewEncoder(toHelper).Encode(request{Do: do, Faults: faults, Duration: time.Hour}))
		var r reply
		must(t, replies.Decode(&r))
		if (r.Error != "") != (do == "explode") {
			t.Errorf("%s: error %q", do, r.Error)
		}
	}
	wantFaults(t, dir, "during the run", 2)
	toHelper.Close()
	must(t, <-done)
	if all, _ := dir.List(); len(all) != 1 || all[0].OfRun {
		t.Errorf("after the run: %+v", all)
	}
}
