package osd

import (
	"time"

	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
)

// A primary must know how full its replicas' stores are before a client writes (protocol 7.4). In a large cluster, the
// OSD does not ping idle primaries, and tells them only what matters.

// toldSpace is what a primary was last told about the local store.
type toldSpace struct {
	space pg.StoreSpace
	at    time.Duration
}

// noteTold records that an OSD is being sent the local store's usage. It does so in a small cluster too, which can grow
// without its PGs peering.
func (l *leases) noteTold(id osdmap.OSDID) { l.told[id] = toldSpace{l.space.Own(0), l.now.Mono} }

// shareWithPrimaries updates the primaries whose knowledge of the local store is outdated. It also updates the one that
// has waited longest, which makes up for small changes and lost messages at a cost that does not grow with the cluster.
func (l *leases) shareWithPrimaries() {
	if !l.now.After(l.primariesDue()) {
		return
	}
	l.nextPrimaries = l.nextDue(spaceEvery)
	oldest, oldestAt := osdmap.NoOSD, l.now.Mono-spaceEvery-repeatSpace
	for _, s := range l.pgs.order {
		id := s.pg.Primary()
		if id == l.cfg.ID || !l.cur.Map().IsUp(id) {
			continue
		}
		told, wasTold := l.told[id] // until then, the PG is peering, and the reply to its activation will tell
		switch {
		case !wasTold:
		case l.space.IsOutdated(told.space, l.cur.Map()):
			l.tell(id)
		case told.at < oldestAt:
			oldest, oldestAt = id, told.at
		}
	}
	if oldest != osdmap.NoOSD {
		l.tell(oldest)
	}
}

// primariesDue returns when shareWithPrimaries next has to run.
func (l *leases) primariesDue() time.Duration {
	if !l.scale.IsLarge {
		return never
	}
	return l.nextPrimaries
}

func (l *leases) tell(id osdmap.OSDID) {
	if to, ok := l.dest(id); ok {
		l.addReceiver(to)
	}
}
