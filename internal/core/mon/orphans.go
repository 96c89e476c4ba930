package mon

import (
	"encoding/json"
	"fmt"
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// orphansTarget is the pseudo-daemon whose settings record the objects that each OSD keeps outside any PG. An OSD is
// stopped while they are exported, so it cannot repeat its report to a new leader. The records are not part of the
// osdmap, whose digest must be the same in every release.
const orphansTarget = "orphans"

// maxOrphanedPools bounds the size of a record.
const maxOrphanedPools = 100

// orphans returns the record of each OSD that has one.
func (s *State) orphans() map[osdmap.OSDID]softstate.OrphanRecord {
	return osdRecords[softstate.OrphanRecord](s, orphansTarget)
}

// noteOrphans updates an OSD's record if its beacon differs from it.
func (l *leader) noteOrphans(b *wire.Beacon) {
	o, _ := l.c.st.m.OSD(b.OSD)
	old, pools := l.view().Orphans[b.OSD], b.Orphans[:min(len(b.Orphans), maxOrphanedPools)]
	if slices.Equal(old.Pools, pools) && (len(pools) == 0 || old.Store == o.Store.String()) {
		return
	}
	report := &orphanReport{osd: b.OSD, store: o.Store}
	if len(pools) > 0 {
		text, _ := json.Marshal(softstate.OrphanRecord{Store: o.Store.String(), Pools: pools}) // cannot fail for these types
		report.record = string(text)
	}
	l.enqueue(report, urgent)
}

// orphanReport is an intent that replaces an OSD's record. If it is lost, the next beacon repeats it.
type orphanReport struct {
	osd    osdmap.OSDID
	store  osdmap.UUID
	record string // empty if the OSD has no orphans
}

func (r *orphanReport) absorb(_ *leader, other intent) bool {
	newer, ok := other.(*orphanReport)
	if !ok || newer.osd != r.osd {
		return false
	}
	*r = *newer
	return true
}

func (*orphanReport) cancel(*leader, *wire.Error) {}

func (r *orphanReport) plan(_ *leader, d *draft) verdict {
	if o, _ := d.m.OSD(r.osd); o.Store != r.store || !d.store(orphansTarget, r.osd.String(), r.record) {
		return done
	}
	return planned
}

// checkNoOrphans returns an error if giving up an OSD's disk would lose its orphans.
func checkNoOrphans(v *view, id osdmap.OSDID) error {
	if why := v.WhyKeepOrphans(id); why != "" {
		return fmt.Errorf("%s; if its disk has failed, give them up: zeph osd replace %d --yes --force", why, int32(id))
	}
	return nil
}
