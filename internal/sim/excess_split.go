package sim

import (
	"fmt"
	"slices"

	"zeph/internal/core/osd"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A copy of an OSD's directory that takes over is a fault of that disk. If the original keeps serving a PG alone, which
// min_size 1 allows, nothing can stop it, so that PG has left the fault budget (protocol 1.7). What remains of the
// promise is that health reports it once the original's boot has been rejected.

// splitBrain is an OSD whose original directory has served alone while its twin had taken over.
type splitBrain struct {
	osd        *Node
	pgs        []osdmap.PGID
	isRejected bool // the original has exited, because the monitors have rejected its boot
	isKnown    bool // health has advised the operator to dismiss it
}

// findSplitBrains takes the PGs out of the budget that a superseded OSD still leads alone.
func (b *budget) findSplitBrains() {
	for id, o := range b.c.osds {
		original, _ := o.Core().(*osd.Core)
		if o.twin == nil || original == nil || !original.IsUp() {
			continue
		}
		if entry, _ := b.c.state().Map().OSD(osdmap.OSDID(id)); !slices.Contains(o.twin.renamedTo, wire.GID(entry.GID)) {
			continue
		}
		original.EachLed(func(_ osdmap.PGID, p *pg.PG) {
			if p.IsActive() && len(p.History().Interval.Acting) == 1 {
				b.exceedBySplit(o, b.c.pgsIn(p.Span()))
			}
		})
	}
}

func (b *budget) exceedBySplit(o *Node, pgs []osdmap.PGID) {
	at := slices.IndexFunc(b.splits, func(s splitBrain) bool { return s.osd == o && !s.isRejected })
	if at < 0 {
		at, b.splits = len(b.splits), append(b.splits, splitBrain{osd: o})
	}
	for _, id := range pgs {
		if slices.Contains(b.splits[at].pgs, id) {
			continue
		}
		b.splits[at].pgs = append(b.splits[at].pgs, id)
		b.c.countRareState("an osd serves alone while its copy has taken over")
		f := b.faultOf(o, id, "")
		why := fmt.Sprintf("a copy of %s has taken over, while the original serves pg %s alone", o.name, b.c.pgName(id))
		b.exceed(why)
		for _, name := range b.c.names {
			if b.affects(&f, name) {
				b.exceedFor(name, &f, why)
				b.of(name).lastCovered = nil
			}
		}
	}
}

// isSplit reports whether two primaries of a PG are explained by a split brain that has not ended.
func (b *budget) isSplit(id osdmap.PGID) bool {
	b.findSplitBrains() // it may have started since the last poll
	return slices.ContainsFunc(b.splits, func(s splitBrain) bool { return s.osd.twin != nil && slices.Contains(s.pgs, id) })
}

// noteSuperseded is called when an OSD exits because its twin has taken over.
func (b *budget) noteSuperseded(o *Node) {
	for i := range b.splits {
		b.splits[i].isRejected = b.splits[i].isRejected || b.splits[i].osd == o
	}
}

// noteDismissed is called when the operator dismisses OSD_SPLIT_BRAIN for an OSD.
func (b *budget) noteDismissed(osd string) {
	for i := range b.splits {
		b.splits[i].isKnown = b.splits[i].isKnown || idOf(b.splits[i].osd) == osd
	}
}

// rejectedOriginals returns the OSDs for which health must report a split brain.
func (b *budget) rejectedOriginals() (osds []*Node) {
	for _, s := range b.splits {
		if s.isRejected && !s.isKnown {
			osds = append(osds, s.osd)
		}
	}
	return osds
}
