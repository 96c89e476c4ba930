package view

import "zeph/pkg/osdmap"

// Preview describes the data movement that a proposed change to the cluster (a step) would cause.
type Preview struct {
	Text     string `json:"text"`               // such as "14 of 32 PGs would be remapped, moving 21 MiB"
	Warning  string `json:"warning,omitempty"`  // what the change would break
	Obstacle string `json:"obstacle,omitempty"` // why the change would be rejected, and what the operator must do first

	Changes []Change `json:"changes,omitempty"` // ordered by OSD
	// Up holds the new up set of each remapped PG. It is empty for a PG split, because the new PGs are not in the
	// osdmap yet.
	Up map[string][]osdmap.OSDID `json:"up,omitempty"`
}

// Change is the number of PG replicas that would move to and from an OSD.
type Change struct {
	OSD   osdmap.OSDID `json:"osd"`
	Gains int          `json:"gains"`
	Loses int          `json:"loses"`
}
