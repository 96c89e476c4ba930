package objecter

import (
	"slices"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// newMonmap replaces the list of monitors if m is newer. The configured list is only needed for bootstrapping.
func (o *Objecter) newMonmap(m *wire.Monmap) {
	dests := core.MonDests(m)
	if m.Version <= o.maps.monmap || len(dests) == 0 {
		return
	}
	asked := o.cfg.Mons[o.maps.mon].Entity
	o.cfg.Mons, o.maps.monmap = dests, m.Version
	o.maps.mon = max(0, slices.IndexFunc(dests, func(d core.Dest) bool { return d.Entity == asked }))
	o.maps.forgetRejections()
	for op := o.ops.first; op != nil; op = op.next {
		op.mon = -1 // the index referred to the old monitor list
	}
	o.emit(core.NewMonmap{Monmap: *m})
}

// learnMonmap requests the list of monitors if there is a newer version.
func (o *Objecter) learnMonmap(version uint64) {
	if version > o.maps.monmap {
		o.askMaps()
	}
}
