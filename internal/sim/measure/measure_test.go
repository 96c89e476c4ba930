package measure

import (
	"testing"
	"time"
)

func columns(r *Result) map[string]string {
	all := map[string]string{}
	for _, c := range r.Columns() {
		all[c.Name] = c.Value
	}
	return all
}

// TestRecorder records 100 s with ten reads a second, which take 1 ms, or 8 ms during a recovery from 30 s to 50 s.
func TestRecorder(t *testing.T) {
	t.Parallel()
	var r Recorder
	for now := time.Duration(0); now < 100*time.Second; now += 100 * time.Millisecond {
		state, took := State{Clean: true}, time.Millisecond
		if now >= 20*time.Second && now < 50*time.Second {
			state = State{Degraded: 3}
		}
		if r.Look(now, state); !state.Clean && now >= 30*time.Second {
			r.Recovered(now, 1000)
			took *= 8
		}
		r.Op(false, now, now+took, Done)
	}
	result := r.Finish(100 * time.Second)
	got := columns(result)
	for name, want := range map[string]string{
		"recovery_seconds": "20.000", "degraded_seconds": "30.000", "unavailable_seconds": "0.000",
		"recovered_bytes": "200000", "network_bytes": "", "ops_per_second": "10.000", "read_mean_ms": "2.400",
		"read_p50_ms": "1.001", "read_p99_ms": "8.000", "write_p50_ms": "", "recovery_ops_per_second": "10.000",
		"recovery_read_p50_ms": "8.000", "bottleneck": "",
	} {
		if value, ok := got[name]; !ok || value != want {
			t.Errorf("%s: got %q, want %q", name, value, want)
		}
	}
	var length time.Duration
	var reads, bytes uint64
	for _, s := range result.Timeline {
		length, reads, bytes = length+s.Duration, reads+s.Reads.Count, bytes+s.RecoveredBytes
	}
	if len(result.Timeline) > maxIntervals || length != result.Duration || reads != 1000 || bytes != 200000 {
		t.Errorf("%d samples cover %v, %d reads and %d bytes", len(result.Timeline), length, reads, bytes)
	}
}

func TestValuesThatDoNotApplyAreEmpty(t *testing.T) {
	t.Parallel()
	var idle, cut Recorder
	for name, value := range columns(idle.Finish(time.Second)) {
		if (value != "") != (name == "degraded_seconds" || name == "unavailable_seconds") {
			t.Errorf("an idle run has %s %q", name, value)
		}
	}
	cut.Recovered(time.Second, 5)
	if got := columns(cut.Finish(2 * time.Second)); got["recovery_seconds"] != "" || got["recovered_bytes"] != "5" {
		t.Errorf("an unfinished recovery gives %v", got)
	}
}

func TestWarmupIsLeftOut(t *testing.T) {
	t.Parallel()
	r := Recorder{Warmup: 4 * time.Second}
	r.Recovered(2*time.Second, 1)
	for now := time.Duration(0); now < 10*time.Second; now += time.Millisecond {
		took := 100 * time.Microsecond
		if now < 3*time.Second {
			took = time.Second / 2
		} else if now%(500*time.Millisecond) == 0 { // one in 500
			took = 900 * time.Microsecond
		}
		r.Look(now, State{Clean: now >= 6*time.Second})
		r.Op(false, now, now+took, Done)
	}
	got := columns(r.Finish(10 * time.Second))
	for name, want := range map[string]string{
		"ops_per_second": "1000.000", "read_p99_ms": "0.100", "read_p999_ms": "0.899", "recovery_seconds": "4.000",
		"recovery_ops_per_second": "1000.000",
	} {
		if got[name] != want {
			t.Errorf("%s: got %q, want %q", name, got[name], want)
		}
	}
}

// TestCensoredLatencies adds operations that did not succeed to a thousand that took 10 ms.
func TestCensoredLatencies(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		n          int
		took       time.Duration
		outcome    Outcome
		want       Bounds
		unfinished bool
	}{
		"in flight as usual": {16, 5 * time.Millisecond, Unfinished, Bounds{}, false},
		"a stall":            {4, time.Second, Unfinished, Bounds{Mean: true, P999: true}, true},
		"an overload":        {1500, time.Second, Unfinished, Bounds{true, true, true, true}, true},
		"timeouts":           {20, 30 * time.Second, Failed, Bounds{Mean: true, P99: true, P999: true}, false},
		"quick failures":     {20, time.Millisecond, Failed, Bounds{Mean: true, P99: true, P999: true}, false},
	} {
		var r Recorder
		for range 1000 {
			r.Op(true, 0, 10*time.Millisecond, Done)
		}
		for range c.n {
			r.Op(true, 0, c.took, c.outcome)
		}
		if got := r.Finish(time.Minute); got.Load.Writes.AtLeast != c.want || (got.Unfinished() != "") != c.unfinished {
			t.Errorf("%s: got %+v, %q", name, got.Load.Writes.AtLeast, got.Unfinished())
		}
	}
}

func TestRecoveryThatHasNotStartedIsUnfinished(t *testing.T) {
	t.Parallel()
	var r Recorder
	r.Recovered(time.Second, 5)
	r.Look(3*time.Second, State{Clean: true})
	r.Look(4*time.Second, State{Degraded: 1, Unavailable: 1})
	result := r.Finish(9 * time.Second)
	if got := result.Columns(); result.Unfinished() == "" || columns(result)[RecoveryBound] != "2.000" ||
		got[0] != (Column{"recovery_seconds", "2.000", true}) || got[2] != (Column{"unavailable_seconds", "5.000", true}) {
		t.Errorf("got %v", got)
	}
}
