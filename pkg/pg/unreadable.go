package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// whyTooFewShards is a scrub's finding about an object that cannot be decoded.
const whyTooFewShards = "too few shards are intact"

// reportUnreadable describes the objects that the primary knows it cannot serve, so that health can name one of them,
// and tell corruption from an OSD that is down.
func (p *primary) reportUnreadable() wire.UnreadableObjects {
	var corrupt, absent keyTally
	for k, lost := range p.recovery.unfound {
		if lost.corrupt && !lost.reverting {
			corrupt.add(k)
		} else {
			absent.add(k)
		}
	}
	for k := range p.scrub.last.lost {
		if !p.recovery.isUnfound(k) {
			corrupt.add(k)
		}
	}
	for i := range p.scrub.last.listed {
		if in := &p.scrub.last.listed[i]; in.Why == whyTooFewShards && !p.recovery.isUnfound(in.key) {
			corrupt.add(in.key)
		}
	}
	k := absent.first
	if corrupt.count > 0 {
		k = corrupt.first
	}
	return wire.UnreadableObjects{
		Corrupt: corrupt.count, Namespace: clipText(k.Namespace), Object: clipText(k.Name), Clone: k.IsClone(),
	}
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
