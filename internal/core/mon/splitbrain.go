package mon

import (
	"fmt"
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// With min_size 1, a partitioned OSD needs no other OSD to keep serving. If a copy of its directory boots meanwhile, both
// acknowledge writes, and the original's are gone when the partition heals (protocol 1.7). The monitors cannot prevent
// that, but they find out when the original boots again. It then exits, so they store what it has told them.

// splitBrainTarget is the pseudo-daemon whose settings hold these records.
const splitBrainTarget = "split-brain"

// splitBrains returns the record of each OSD that has one.
func (s *State) splitBrains() map[osdmap.OSDID]softstate.SplitBrain {
	return osdRecords[softstate.SplitBrain](s, splitBrainTarget)
}

// recordSplitBrain adds to the record of an OSD whose boot is rejected, if that store may have writes which the one in the
// map does not have. It reports whether the record has changed.
func (d *draft) recordSplitBrain(b *wire.Boot) bool {
	o, _ := d.m.OSD(b.OSD)
	isSuperseded := o.Store == b.Store && !slices.Contains(b.GIDs, wire.GID(o.GID))
	if !isSuperseded || len(b.Alone) == 0 {
		return false
	}
	record := (&State{config: d.st.editConfig(d.config)}).splitBrains()[b.OSD]
	record.Host = b.Host[:min(len(b.Host), maxHostName)]
	for _, pg := range b.Alone {
		if name := osdmap.PGID(pg).String(); len(record.PGs) < wire.MaxAlonePGs && !slices.Contains(record.PGs, name) {
			record.PGs = append(record.PGs, name)
		}
	}
	return d.store(splitBrainTarget, b.OSD.String(), string(jsonOf(record)))
}

func osdDismiss(_ *view, d *draft, a args) (outcome, error) {
	return eachOSD(d, a, "has no OSD_SPLIT_BRAIN to dismiss", func(id osdmap.OSDID, _ *osdmap.OSD) (string, error) {
		if !a.isTrue("yes") {
			return "", fmt.Errorf("%v: health would no longer report that writes may be missing; to confirm, add --yes", id)
		}
		if !d.store(splitBrainTarget, id.String(), "") {
			return "", nil
		}
		return fmt.Sprintf("the writes in the rejected directory of %v are given up", id), nil
	})
}
