package measure

import (
	"slices"
	"time"
)

// Map describes a run on the map of a real cluster, whose data is scaled down.
type Map struct {
	Bytes      uint64 `json:"bytes"` // the data at full size, before replication
	Scale      int    `json:"scale"` // the factor by which the number of objects was divided
	Objects    int    `json:"objects"`
	ObjectSize int    `json:"object_size"` // the mean, if the pools differ
	// Pools has the pools that hold data.
	Pools []PoolData `json:"pools,omitempty"`
	// Coarse means that the PGs have too few objects for FullSeconds to be trusted, whatever Check says.
	Coarse bool `json:"coarse,omitempty"`

	// Moved compares the run's last placement with its first. Rebuilt is the part of its Copies that Zeph has to make,
	// which leaves out the shards whose OSD has only changed its position.
	Moved   Movement `json:"moved"`
	Rebuilt int      `json:"copies_rebuilt"`
	// WhatIf is what "zeph whatif" computes for the change steps, and Differs is the number of PGs that ended on other
	// OSDs than there. Both are zero without such steps.
	WhatIf  *Movement `json:"whatif,omitempty"`
	Differs int       `json:"pgs_unlike_whatif"`
	// Before is the workload before the first change step, or nil if there was no time for it. After is the workload
	// from that step on, or nil if there was no such step.
	Before *Load `json:"load_before,omitempty"`
	After  *Load `json:"load_after,omitempty"`

	// The PGs that could not be clean with the map that the run started with, and with the one that it ended with.
	ShortAtStart []Shortfall `json:"short_at_start,omitempty"`
	ShortAtEnd   []Shortfall `json:"short_at_end,omitempty"`

	// Space says whether the data fits at full size. The run's own disks never fill up.
	Space *Space `json:"space,omitempty"`

	// FullSeconds is the recovery time multiplied by Scale. It is nil if there was no recovery, or an unfinished one.
	FullSeconds *int64 `json:"full_size_seconds,omitempty"`
	// Check is the same run with less data, or nil if there was none.
	Check *ScaleCheck `json:"check,omitempty"`
}

// PoolData is the data of a pool.
type PoolData struct {
	Name       string `json:"name"`
	Objects    int    `json:"objects"` // after scaling
	ObjectSize int    `json:"object_size"`
}

// Shortfall describes PGs of one pool for which the map has too few OSDs.
type Shortfall struct {
	Pool    string   `json:"pool"`
	State   string   `json:"state"`  // Unreadable, Inactive, Undersized or Remapped
	Acting  int      `json:"acting"` // OSDs of each PG; if it is Unreadable, only those with its data
	Size    int      `json:"size"`
	MinSize int      `json:"min_size"`
	Why     string   `json:"why"`
	PGs     []string `json:"pgs"`
}

// The states of a Shortfall.
const (
	Unreadable = "unreadable" // too few OSDs with the PGs' data are left to read it
	Inactive   = "inactive"   // the PGs have their data, but fewer OSDs than min_size, so they do not serve clients
	Undersized = "undersized" // they serve with fewer replicas or shards than their pool's size
	Remapped   = "remapped"   // they are complete only because of OSDs that the rule no longer chooses
)

// CountAtEnd returns the number of PGs that stay in any of some states. It is 0 for a nil Map.
func (m *Map) CountAtEnd(states ...string) (pgs int) {
	if m == nil {
		return 0
	}
	for _, s := range m.ShortAtEnd {
		if slices.Contains(states, s.State) {
			pgs += len(s.PGs)
		}
	}
	return pgs
}

// IsDegradedCut reports whether PGs were still degraded when the run ended, or may have been.
func (r *Result) IsDegradedCut() bool {
	staysDegraded := r.Map.CountAtEnd(Undersized, Inactive, Unreadable) > 0
	return r.Degraded > 0 && (r.IsRecoveryCut() || staysDegraded)
}

// Movement is the difference between two placements.
type Movement struct {
	PGs    int    `json:"remapped"`
	Copies int    `json:"copies"`
	Bytes  uint64 `json:"bytes,omitempty"` // at full size; only for Map.WhatIf
}

// ScaleCheck is a second estimate of the time at full size.
type ScaleCheck struct {
	Scale       int    `json:"scale"`
	FullSeconds *int64 `json:"full_size_seconds,omitempty"` // nil if the run gave no estimate
}

// Change records the first change of the map. It returns the workload between the warm-up and now.
func (r *Recorder) Change(now time.Duration) Load {
	r.changed, r.changedAt = new(loadCounts), now
	return r.whole.load(r.sinceWarm(0, now))
}

// SinceChange returns the workload between Change and now, or nil if there was no change.
func (r *Recorder) SinceChange(now time.Duration) *Load {
	if r.changed == nil {
		return nil
	}
	return new(r.changed.load(r.sinceWarm(r.changedAt, now)))
}
