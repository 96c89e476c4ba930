package mon

import (
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The monitors record each OSD's CRUSH weight whenever it matches the OSD's capacity. This lets them distinguish a disk
// that has changed size from a weight that an operator chose. The records are stored as settings of the pseudo-daemon
// fittedTarget.

const fittedTarget = "weight"

// fitted returns each OSD's CRUSH weight as recorded when it last matched the OSD's capacity.
func (s *State) fitted() map[osdmap.OSDID]crush.Weight {
	all := make(map[osdmap.OSDID]crush.Weight)
	for _, e := range s.config {
		if e.Who != fittedTarget {
			continue
		}
		id, isOSD := osdNamed(e.Name)
		if w, err := crush.ParseWeight(e.Value); isOSD && err == nil {
			all[id] = w
		}
	}
	return all
}

// recordFit records that the CRUSH weight w matches an OSD's capacity.
func (d *draft) recordFit(id osdmap.OSDID, w crush.Weight) {
	d.config = append(slices.Clip(d.config), configEdit{Who: fittedTarget, Name: id.String(), Value: w.String()})
}

// hasNewFit reports whether an OSD's CRUSH weight matches its capacity and has not been recorded yet.
func hasNewFit(v *softstate.View, id osdmap.OSDID) bool {
	s, w := v.OSD(id), v.Tree.Weight(id)
	return s.Up && w != v.Fitted[id] && softstate.Fits(w, s.Beacon.Size)
}

func (l *leader) watchWeights(v *softstate.View) {
	for id := range v.Map.OSDs() {
		if hasNewFit(v, id) {
			l.enqueue(&recordFits{}, gathered)
			return
		}
	}
}

// recordFits is an intent that records CRUSH weights that match their OSD's capacity but are not recorded yet, because
// the OSD was reweighted or was added by an older release.
type recordFits struct{}

func (*recordFits) absorb(_ *leader, other intent) bool { _, same := other.(*recordFits); return same }
func (*recordFits) cancel(*leader, *wire.Error)         {} // the next tick tries again

func (*recordFits) plan(l *leader, d *draft) verdict {
	v, result := l.view(), done
	for _, id := range v.SortedOSDs() {
		if hasNewFit(v, id) {
			d.recordFit(id, v.Tree.Weight(id))
			result = planned
		}
	}
	return result
}
