package mon

import (
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
)

// joins batches the boots of OSDs that join at about the same time, so that they come up in one epoch (protocol 14.7).
// Each epoch that adds an OSD remaps PGs, which must then peer again while their clients wait.
//
// A new OSD announces itself at startup, shortly before it sends its boot request. This lets the leader delay even the
// first boot request while other OSDs are still starting.
type joins struct {
	arrived map[osdmap.OSDID]time.Duration // when each OSD last announced itself or booted; kept for joinLimit
	waiting []*boot
	since   time.Duration // when the first waiting boot arrived
}

const (
	joinQuiet = 500 * time.Millisecond // pending boots are proposed once no further OSD has arrived for this long
	joinLimit = 2 * time.Second        // maximum time that a boot waits
)

// note records that an OSD is joining. It returns the most recent arrival time of any other OSD, or 0 if none has
// arrived within joinLimit.
func (j *joins) note(id osdmap.OSDID, now time.Duration) (other time.Duration) {
	if j.arrived == nil {
		j.arrived = make(map[osdmap.OSDID]time.Duration)
	}
	j.arrived[id] = now
	for osd, at := range j.arrived {
		if now-at > joinLimit {
			delete(j.arrived, osd)
		} else if osd != id {
			other = max(other, at)
		}
	}
	return other
}

// due returns the time at which the waiting boots will be proposed if no further OSD arrives.
func (j *joins) due() time.Duration {
	at := j.since
	for _, arrived := range j.arrived {
		at = max(at, arrived)
	}
	return min(at+joinQuiet, j.since+joinLimit)
}

// join proposes a non-urgent OSD boot, meaning that no PG needs the OSD. If other OSDs are joining, the boot is delayed
// so that it can be batched with their boots.
func (l *leader) join(b *boot) {
	j := &l.joins
	if j.note(b.ask.OSD, l.c.now.Mono) == 0 {
		l.enqueue(b, urgent)
		return
	}
	for _, other := range j.waiting {
		if other.absorb(l, b) {
			return
		}
	}
	if j.waiting = append(j.waiting, b); len(j.waiting) == 1 {
		j.since = l.c.now.Mono
		l.awaitJoins()
	}
}

func (l *leader) awaitJoins() { l.c.timer(leaderKey{l.term, "joins"}, l.joins.due()-l.c.now.Mono) }

// joined proposes all pending boots in one batch, unless the arrival of another OSD has extended the batching window.
func (l *leader) joined() {
	j := &l.joins
	if l.c.now.Mono < j.due() {
		l.awaitJoins()
		return
	}
	for _, b := range j.waiting {
		l.enqueue(b, urgent)
	}
	j.waiting = nil
}

// canWait reports whether an OSD's boot can be delayed and batched with others. It cannot if a PG may need the OSD. A
// new OSD is considered needed if any PG is below min_size, and a returning OSD if any PG is below its pool's size.
func canWait(v *softstate.View, id osdmap.OSDID) bool {
	m := v.Map
	o, exists := m.OSD(id)
	if o.Up {
		return false
	}
	pgs := false
	for pool := range m.Pools() {
		need := int(pool.Size)
		if isFirstBoot(&o, exists) {
			need = int(pool.MinSize)
		}
		for _, pg := range v.Mappings.Table.Pool(pool.ID) {
			if len(pg.UpMembers()) < need {
				return false
			}
			pgs = true
		}
	}
	return pgs
}
