package main

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
)

func TestParseOutput(t *testing.T) {
	r, err := parseOutput([]byte(`{"Ops":10,"Seconds":2.5,"P999":0.9}`))
	if err != nil || r.Ops != 10 || r.Seconds != 2.5 || r.P999 != 0.9 {
		t.Errorf("%+v: %v", r, err)
	}
	for text, want := range map[string]string{"": `in its output ""`, `{"Seconds":1}`: "no operation completed in time"} {
		if _, err := parseOutput([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, expected %q", text, err, want)
		}
	}
}

// CPU time used before the measurement starts, for example to create the objects that are then read, is not counted.
func TestLast(t *testing.T) {
	begun := time.Now()
	w := &watched{}
	for second, osds := range []time.Duration{0, 50, 100, 101, 102} {
		w.samples = append(w.samples, sample{at: begun.Add(time.Duration(second) * time.Second), osds: osds, client: 2 * osds})
	}
	for took, want := range map[time.Duration]time.Duration{2 * time.Second: 2, 1500 * time.Millisecond: 2, 3 * time.Second: 52, time.Minute: 102} {
		if got := w.last(took); got.osds != want || got.client != 2*want {
			t.Errorf("the last %v: %+v, expected %d", took, got, want)
		}
	}
}

func TestCephIsClean(t *testing.T) {
	for text, want := range map[string]bool{
		`{}`: false,
		`{"osdmap":{"num_up_osds":3},"pgmap":{"num_pgs":33,"pgs_by_state":[{"state_name":"active+clean","count":33}]}}`:                                    true,
		`{"osdmap":{"num_up_osds":2},"pgmap":{"num_pgs":33,"pgs_by_state":[{"state_name":"active+clean","count":33}]}}`:                                    false,
		`{"osdmap":{"num_up_osds":3},"pgmap":{"num_pgs":1,"pgs_by_state":[{"state_name":"active+clean","count":1}]}}`:                                      false,
		`{"osdmap":{"num_up_osds":3},"pgmap":{"num_pgs":33,"pgs_by_state":[{"state_name":"active+clean","count":32},{"state_name":"peering","count":1}]}}`: false,
	} {
		var s cephStatus
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		if s.clean(3, 32) != want {
			t.Errorf("%s: clean is %v", text, !want)
		}
	}
}

func TestPGStates(t *testing.T) {
	for _, c := range []struct {
		states                  pgStates
		missing, present, clean bool
	}{
		{states: pgStates{}},
		{states: pgStates{"active+clean": 32}, present: true, clean: true},
		{states: pgStates{"active+clean": 31, "peering": 1}},
		{states: pgStates{"active+undersized+degraded": 31, "active+clean": 1}},
		{states: pgStates{"active+undersized+degraded": 30, "active+undersized": 2}, missing: true},
		{states: pgStates{"active+recovery_wait+degraded": 30, "active+clean": 2}, present: true},
	} {
		if s := c.states; isMissingAnOSD(s) != c.missing || hasAllOSDs(s) != c.present || isClean(s) != c.clean {
			t.Errorf("%+v: got %v, %v, %v", c, isMissingAnOSD(s), hasAllOSDs(s), isClean(s))
		}
	}
}
