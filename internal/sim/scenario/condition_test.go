package scenario

import (
	"iter"
	"maps"
	"testing"
	"time"
)

// fixedState is a cluster in which osd.0 is up but out.
type fixedState struct {
	pgs    map[string]string
	health []string
	known  bool
}

// growingState is a cluster in which a pool is being resized while the balancer waits.
type growingState struct{ fixedState }

func (growingState) AllResized() bool      { return false }
func (growingState) BalancerState() string { return "waiting" }

func (s fixedState) PGState(pg string) string      { return s.pgs[pg] }
func (s fixedState) PGStates() iter.Seq[string]    { return maps.Values(s.pgs) }
func (s fixedState) IsUp(osd int) bool             { return osd == 0 }
func (s fixedState) IsIn(int) bool                 { return false }
func (s fixedState) HealthCodes() ([]string, bool) { return s.health, s.known }

func TestConditionHolds(t *testing.T) {
	t.Parallel()
	degraded := fixedState{map[string]string{"1.0": "active+clean", "1.1": "active+recovery_wait"}, []string{"OSD_DOWN"}, true}
	for _, c := range []struct {
		text  string
		state State
		want  bool
	}{
		{"pg 1.0 clean", degraded, true},
		{"pg 1.1 wait", degraded, false}, // only whole words match
		{"all pgs active", degraded, true},
		{"all pgs not clean", degraded, true},
		{"all pgs active", fixedState{}, false}, // no state is known yet
		{"osd.0 up", degraded, true},
		{"osd.0 in", degraded, false},
		{"osd.1 not up", degraded, true},
		{"all pools not resized", growingState{}, true},
		{"balancer waiting", growingState{}, true},
		{"balancer resting", growingState{}, false},
		{"balancer waiting", degraded, false},
		{"health OSD_DOWN", degraded, true},
		{"health ok", degraded, false},
		{"health ok", fixedState{}, false},
		{"health ok", fixedState{known: true}, true},
		{"health not ok", fixedState{}, true},
		{"health not OSD_DOWN", fixedState{known: true}, true},
		// What is unknown does not satisfy a negation either.
		{"health not OSD_DOWN", fixedState{}, false},
		{"all pgs not clean", fixedState{}, false},
		{"pg 1.0 not degraded", fixedState{}, false},
		{"balancer not working", degraded, false},
	} {
		var cond Condition
		if err := cond.UnmarshalText([]byte(c.text)); err != nil || cond.Holds(c.state) != c.want || cond.String() != c.text {
			t.Errorf("%s in %v: want %v; error: %v", c.text, c.state, c.want, err)
		}
	}
}

func TestClaimHolds(t *testing.T) {
	t.Parallel()
	o := Outcome{Healing: 2 * time.Second, Active: 90_00, Gap: time.Second}
	for text, want := range map[string]bool{
		"healthy within 2s": true, "healthy within 1s": false,
		"available at least 90 %": true, "available at least 91 %": false,
		"available at most 90 %": true, "available at most 89 %": false,
		"no gap over 1s": true, "no gap over 999ms": false,
		"a gap over 999ms": true, "a gap over 1s": false,
		"health says OSD_DOWN while osd.0 up": false,
	} {
		var c Claim
		if err := c.UnmarshalText([]byte(text)); err != nil || c.Holds(o) != want {
			t.Errorf("%s: want %v; error: %v", text, want, err)
		}
	}
}
