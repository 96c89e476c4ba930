package soft

import (
	"fmt"
	"time"

	"zeph/pkg/osdmap"
)

// Outdated is proof that the monitors' state is old: an OSD has a newer map than the replicated log ever agreed on. Either the
// monitors' folders come from a backup, or the monitors with newer entries are lost.
//
// The next epoch that such monitors make would be a second map of that epoch. OSDs that have the first one could not notice
// this. So the monitors change nothing in the map until their state has been recovered from the OSDs.
type Outdated struct {
	OSD   osdmap.OSDID
	Epoch osdmap.Epoch  // of the OSD's newest map
	At    time.Duration // when the OSD last reported that epoch; 0: never
}

// outdatedLifetime is how long an OSD's report of a newer map counts. A running OSD repeats it every second or two.
const outdatedLifetime = 10 * time.Second

// IsOutdated reports whether a running OSD has a newer map than the monitors.
func (v *View) IsOutdated() bool {
	o := &v.Outdated
	return o.At > 0 && o.Epoch > v.Epoch() && !v.Now.After(o.At+outdatedLifetime)
}

// OutdatedSummary describes the proof that the state is old.
func (v *View) OutdatedSummary() string {
	return fmt.Sprintf("the monitors have an old state: their newest map has epoch %d, but %v has a map of epoch %d", v.Epoch(), v.Outdated.OSD, v.Outdated.Epoch)
}
