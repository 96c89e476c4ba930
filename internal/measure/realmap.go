package measure

import "time"

// Map describes a run on the map of a real cluster, whose data is scaled down.
type Map struct {
	Bytes      uint64 `json:"bytes"` // the data at full size, before replication
	Scale      int    `json:"scale"` // the factor by which the number of objects was divided
	Objects    int    `json:"objects"`
	ObjectSize int    `json:"object_size"`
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
	// Before is the workload before the first change step, or nil if there was no time for it.
	Before *Load `json:"load_before,omitempty"`

	// FullSeconds is the recovery time multiplied by Scale. It is nil if there was no recovery, or an unfinished one.
	FullSeconds *int64 `json:"full_size_seconds,omitempty"`
	// Check is the same run with less data, or nil if there was none.
	Check *ScaleCheck `json:"check,omitempty"`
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

// SoFar returns the workload between the warm-up and now.
func (r *Recorder) SoFar(now time.Duration) Load { return r.whole.load(r.sinceWarm(0, now)) }
