package softstate

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/pkg/osdmap"
)

// Outdated is evidence that the monitors' state has been rolled back: an OSD has a map that the replicated log
// has never committed. Either the monitors' data directories were restored from a backup, or the monitors with the newer
// entries were lost.
//
// Maps from such monitors would start a second history, in which epochs and ids mean something else. The monitors
// therefore freeze the map, and withhold it from OSDs, until their state has been recovered from the OSDs.
type Outdated struct {
	OSD   osdmap.OSDID
	Epoch osdmap.Epoch  // epoch of the OSD's newest map
	At    time.Duration // when the OSD last reported that epoch; 0 if never

	Diverged bool // the monitors have reached that epoch too, but with a different map
}

// outdatedLifetime is how long an OSD's report of a newer map stays valid. A running OSD repeats the report every
// second or two.
const outdatedLifetime = 10 * time.Second

// IsOutdated reports whether a running OSD has a map that the monitors never committed.
func (v *View) IsOutdated() bool {
	o := &v.Outdated
	return o.At > 0 && (o.Diverged || o.Epoch > v.Epoch()) && !v.Now.After(o.At+outdatedLifetime)
}

// HasLostEpochs is like IsOutdated, but until a recovery is confirmed, the evidence does not expire when the OSD stops.
func (v *View) HasLostEpochs() bool { return v.Evidence().Epoch != 0 }

// Evidence returns what shows that the monitors have lost epochs, or zero if nothing does.
func (v *View) Evidence() Outdated {
	if v.IsOutdated() {
		return v.Outdated
	}
	for _, id := range slices.Sorted(maps.Keys(v.Ahead)) {
		if !v.HasGivenUpMap(id, v.Ahead[id]) {
			return Outdated{OSD: id, Epoch: v.Ahead[id], Diverged: true}
		}
	}
	return Outdated{}
}

// Withholds reports whether the monitors keep their maps and settings from the OSDs.
func (v *View) Withholds() bool { return v.Unconfirmed != 0 || v.IsOutdated() }

// IsGivenUp reports whether an operator has declared an OSD's data lost, and it has not booted since.
func (v *View) IsGivenUp(id osdmap.OSDID) bool {
	o, _ := v.Map.OSD(id)
	return o.Destroyed || o.LostAt > o.UpFrom
}

// HasGivenUpMap reports whether an operator has given up an OSD's map of an epoch that the monitors have lost. Marking an
// OSD lost says nothing about later epochs, in which it may have booted again, or another disk may have taken its id.
func (v *View) HasGivenUpMap(id osdmap.OSDID, epoch osdmap.Epoch) bool {
	o, _ := v.Map.OSD(id)
	followsRecovery := v.Unconfirmed != 0 && o.LostAt > v.Unconfirmed
	return v.IsGivenUp(id) && (o.LostAt >= epoch || followsRecovery)
}

// MostOSDsFollow reports whether a majority of the OSDs act on the monitors' newest map.
func (v *View) MostOSDsFollow() bool {
	n := 0
	for _, s := range v.OSDs {
		if s.Up && s.epoch == v.Epoch() && !v.Now.After(s.BeaconAt+ContactLifetime) {
			n++
		}
	}
	return 2*n > len(v.OSDs)
}

// OutdatedSummary describes the evidence that the state is outdated.
func (v *View) OutdatedSummary() string {
	o := v.Evidence()
	if o.Diverged {
		return fmt.Sprintf("the monitors have an old state: they never received %v's map of epoch %d", o.OSD, o.Epoch)
	}
	return fmt.Sprintf("the monitors have an old state: their newest map has epoch %d, but %v has a map of epoch %d", v.Epoch(), o.OSD, o.Epoch)
}
