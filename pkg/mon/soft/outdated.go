package soft

import (
	"fmt"
	"time"

	"zeph/pkg/osdmap"
)

// Outdated is evidence that the monitors' state has been rolled back: an OSD has a newer map than the replicated log
// has ever committed. Either the monitors' data directories were restored from a backup, or the monitors with the newer
// entries were lost.
//
// The next map issued by monitors with a rolled-back state would reuse an epoch number, and OSDs that hold the original
// map for that epoch could not detect the conflict. The monitors therefore freeze the map until their state has been
// recovered from the OSDs.
type Outdated struct {
	OSD   osdmap.OSDID
	Epoch osdmap.Epoch  // epoch of the OSD's newest map
	At    time.Duration // when the OSD last reported that epoch; 0 if never
}

// outdatedLifetime is how long an OSD's report of a newer map stays valid. A running OSD repeats the report every
// second or two.
const outdatedLifetime = 10 * time.Second

// IsOutdated reports whether a running OSD has a newer map than the monitors.
func (v *View) IsOutdated() bool {
	o := &v.Outdated
	return o.At > 0 && o.Epoch > v.Epoch() && !v.Now.After(o.At+outdatedLifetime)
}

// OutdatedSummary describes the evidence that the state is outdated.
func (v *View) OutdatedSummary() string {
	return fmt.Sprintf("the monitors have an old state: their newest map has epoch %d, but %v has a map of epoch %d", v.Epoch(), v.Outdated.OSD, v.Outdated.Epoch)
}
