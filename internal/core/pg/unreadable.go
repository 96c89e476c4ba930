package pg

import (
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A scrub's findings about an object that it cannot repair.
const (
	whyNoneIntact   = "no replica is intact"
	whyTooFewShards = "too few shards are intact"
)

// reportUnreadable describes the objects that the primary knows it cannot serve, so that health can name one of them,
// and tell corruption from an OSD that is down.
func (p *primary) reportUnreadable() wire.UnreadableObjects {
	corrupt, absent := p.recovery.tallyUnfound()
	for _, k := range p.scrub.beyondRepair() {
		if !p.recovery.isUnfound(k) {
			corrupt.add(k)
		}
	}
	k := absent.first
	if corrupt.count > 0 {
		k = corrupt.first
	}
	u := wire.UnreadableObjects{
		Corrupt: corrupt.count, Namespace: clipText(k.Namespace), Object: clipText(k.Name), Clone: k.IsClone(),
	}
	if corrupt.count == 0 {
		return u
	}
	u.Namespace, u.Object = strings.ToValidUTF8(k.Namespace, ""), strings.ToValidUTF8(k.Name, "")
	u.Exact = !isMisnamed(k, &p.pool) && !p.recovery.salvager().needsOperator(k)
	isLater := func(s osdmap.Snap) bool { return s.ID > k.Clone.Epoch }
	if at := slices.IndexFunc(p.host.snaps(), isLater); at >= 0 && k.IsClone() {
		// The clone may be about to be trimmed, and then that snapshot does not contain it.
		if id := p.host.snaps()[at].ID; serves(k, store.Version(salvager{&p.recovery}.versionOfLost(k)), id) {
			u.Snap = id
		}
	}
	return u
}

// isUnreadable reports whether reportUnreadable counts an object as corrupt.
func (qu *queue) isUnreadable(k store.Key) bool {
	return qu.recovery.isCorruptEverywhere(k) || qu.writer.scrub.hasTooFewShards(k)
}

// hasTooFewShards reports whether the last scrub found that an object cannot be decoded.
func (s *scrubber) hasTooFewShards(k store.Key) bool {
	for i := range s.last.listed {
		if in := &s.last.listed[i]; in.key == k {
			return in.Why == whyTooFewShards
		}
	}
	return false
}

// tallyUnfound divides the unfound objects into those whose replicas are corrupt, and the rest.
func (rec *recovery) tallyUnfound() (corrupt, absent keyTally) {
	for k, lost := range rec.unfound {
		if lost.corrupt && !lost.reverting {
			corrupt.add(k)
		} else {
			absent.add(k)
		}
	}
	return corrupt, absent
}

// beyondRepair returns the objects for which the last scrub found too few intact replicas or shards, in any order.
func (s *scrubber) beyondRepair() (keys []store.Key) {
	for k := range s.last.lost {
		keys = append(keys, k)
	}
	for i := range s.last.listed {
		if in := &s.last.listed[i]; in.Why == whyTooFewShards {
			keys = append(keys, in.key)
		}
	}
	return keys
}

// keyTally counts keys and keeps the lowest one, so that the order of a map does not affect a report.
type keyTally struct {
	count uint64
	first store.Key
}

func (t *keyTally) add(k store.Key) {
	if t.count == 0 || k.Compare(t.first) < 0 {
		t.first = k
	}
	t.count++
}
