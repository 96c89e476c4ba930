package record

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"zeph/internal/sim/scenario"
)

// Sample is a snapshot of the cluster's observed state.
type Sample struct {
	At    time.Duration `json:"at_ns"`
	Epoch uint32        `json:"epoch"`
	Up    []int         `json:"up"`
	In    []int         `json:"in"`
	// PGs maps each PG to the state that its primary reports, or to "unknown" if the primary is not running or no state
	// was reported.
	PGs    map[string]string `json:"pgs,omitempty"`
	Health []string          `json:"health,omitempty"`
	Leader string            `json:"leader,omitempty"` // name of the leader monitor; empty if no monitor replies

	// HealthUnknown is set if no health problem is known, but some OSDs have not reported to the leader monitor yet.
	HealthUnknown bool `json:"health_unknown,omitempty"`

	// OtherUnclean counts the PGs in the user's pools that are corrupt or not active+clean. PGs omits those pools.
	OtherUnclean int `json:"other_unclean,omitempty"`

	Resizing []string `json:"resizing,omitempty"` // the progress of each pool that is being resized
	Balancer string   `json:"balancer,omitempty"` // balancer state; set only if the scenario uses the balancer
}

// EqualExceptTime reports whether two samples are equal, apart from their times.
func (s *Sample) EqualExceptTime(o *Sample) bool {
	a, b := *s, *o
	a.At, b.At = 0, 0
	x, _ := json.Marshal(a)
	y, _ := json.Marshal(b)
	return bytes.Equal(x, y)
}

// Summary describes the state of the cluster in human-readable form.
func (s *Sample) Summary() string {
	count := map[string]int{}
	for _, state := range s.PGs {
		count[state]++
	}
	text := fmt.Sprintf("epoch %d, up %v, pgs", s.Epoch, s.Up)
	for _, state := range slices.Sorted(maps.Keys(count)) {
		text += fmt.Sprintf(" %d %s,", count[state], state)
	}
	if s.OtherUnclean > 0 {
		text += fmt.Sprintf(" %d not clean in other pools,", s.OtherUnclean)
	}
	for _, pool := range s.Resizing {
		text += " " + pool + ","
	}
	if s.Balancer != "" {
		text += " balancer " + s.Balancer + ","
	}
	return text + fmt.Sprintf(" health %v", s.Health)
}

// IsClean reports whether every PG is active+clean.
func (s *Sample) IsClean() bool {
	for _, state := range s.PGs {
		if !scenario.HasWord(state, "active") || !scenario.HasWord(state, "clean") {
			return false
		}
	}
	return s.OtherUnclean == 0
}

// PGState returns the state of a PG. Together with the methods below, it implements scenario.GrowthState.
func (s *Sample) PGState(pg string) string { return s.PGs[pg] }

// PGStates returns the states of all PGs.
func (s *Sample) PGStates() iter.Seq[string] { return maps.Values(s.PGs) }

// IsUp reports whether an OSD is up.
func (s *Sample) IsUp(osd int) bool { return slices.Contains(s.Up, osd) }

// IsIn reports whether an OSD is in.
func (s *Sample) IsIn(osd int) bool { return slices.Contains(s.In, osd) }

// HealthCodes returns the health check codes. known is true if there is a leader and it can assess the cluster's
// health.
func (s *Sample) HealthCodes() (codes []string, known bool) {
	return s.Health, s.Leader != "" && !s.HealthUnknown
}

// AllResized reports whether every pool has reached its pg_num and pgp_num.
func (s *Sample) AllResized() bool { return len(s.Resizing) == 0 }

// BalancerState returns the state of the balancer, or "" if it is unknown.
func (s *Sample) BalancerState() string { return s.Balancer }
