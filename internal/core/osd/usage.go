package osd

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// usage accumulates counts of client operations and rejections until a beacon reports them. Nothing is counted if the
// cluster has no auth database.
type usage struct {
	uses     tally[use]
	refusals tally[denial]
	sent     struct { // counts in the beacon that is in flight
		uses     []counted[use]
		refusals []counted[denial]
	}
	unproven []unproven
}

// use is the key under which operations are counted: the client, the pool, and whether they are reads or writes.
type use struct {
	entity, login string
	pool          osdmap.PoolID
	writes        bool
}

// denial is the key under which rejections are counted: the client and the reason. The entity is empty for
// unauthenticated clients, because they can claim any name.
type denial struct {
	entity, login, reason string
}

// unproven is an unauthenticated client that was served.
type unproven struct {
	wire.Entity
	last time.Duration
}

const (
	maxReported = 500       // maximum number of operation counters, and of rejection counters, per beacon
	maxUnproven = 10        // maximum number of unauthenticated clients per beacon
	unprovenFor = time.Hour // how long to keep reporting an unauthenticated client after its last request
)

// noteSender records the sender of an admitted message if it is an unauthenticated client.
func (g *gate) noteSender(m *core.Received) {
	if g.keys.inUse && !m.Who.HasTicket() && m.From.Entity.Kind() == wire.Client {
		g.usage.noteUnproven(m.From.Entity, g.now.Mono)
	}
}

// countUse counts a client operation.
func (g *gate) countUse(m *core.Received, pool osdmap.PoolID) {
	if m.Who.HasTicket() {
		writes := m.Type == wire.TypeWrite || m.Type == wire.TypeNotify
		g.usage.uses.add(use{m.Who.Claims.Entity, m.Who.Claims.Login, pool, writes}, 1)
	}
}

// noteUnproven records that an unauthenticated client was served.
func (u *usage) noteUnproven(e wire.Entity, now time.Duration) {
	for i := range u.unproven {
		if p := &u.unproven[i]; p.Entity == e {
			p.last = now
			return
		}
	}
	if len(u.unproven) < maxUnproven {
		u.unproven = append(u.unproven, unproven{e, now})
	}
}

// fill adds the counts to a beacon.
func (u *usage) fill(b *wire.Beacon, now time.Duration) {
	u.sent.uses, u.sent.refusals = u.uses.take(maxReported), u.refusals.take(maxReported)
	for _, s := range u.sent.uses {
		one := wire.Use{Entity: s.key.entity, Login: s.key.login, Pool: s.key.pool}
		if s.key.writes {
			one.Writes = s.count
		} else {
			one.Reads = s.count
		}
		b.Use = append(b.Use, one)
	}
	for _, s := range u.sent.refusals {
		b.Refused = append(b.Refused, wire.Refusal{Entity: s.key.entity, Login: s.key.login, Reason: s.key.reason, Count: s.count})
	}
	u.unproven = slices.DeleteFunc(u.unproven, func(p unproven) bool { return now-p.last > unprovenFor })
	for _, p := range u.unproven {
		b.Unproven = append(b.Unproven, p.String())
	}
}

// settle handles the outcome of a beacon. If the leader did not accept the beacon, its counts are reported again in the
// next one.
func (u *usage) settle(accepted bool) {
	if !accepted {
		u.uses.putBack(u.sent.uses)
		u.refusals.putBack(u.sent.refusals)
	}
	u.sent.uses, u.sent.refusals = nil, nil
}

// tally is a set of counters, indexed by key.
type tally[K comparable] struct {
	keys   []K // in the order in which they were first counted
	counts map[K]*uint64
}

// counted is a key with its count.
type counted[K comparable] struct {
	key   K
	count uint64
}

// maxTally bounds a tally's memory while no monitor accepts beacons. Keys beyond this limit are not counted.
const maxTally = 20_000

func (t *tally[K]) add(key K, n uint64) {
	count := t.counts[key]
	if count == nil {
		if len(t.keys) >= maxTally {
			return
		}
		if t.counts == nil {
			t.counts = map[K]*uint64{}
		}
		count = new(uint64)
		t.keys, t.counts[key] = append(t.keys, key), count
	}
	*count += n
}

// take removes and returns the counts of the oldest keys.
func (t *tally[K]) take(most int) []counted[K] {
	n := min(most, len(t.keys))
	taken := make([]counted[K], n)
	for i, key := range t.keys[:n] {
		taken[i] = counted[K]{key, *t.counts[key]}
		delete(t.counts, key)
	}
	t.keys = slices.Delete(t.keys, 0, n)
	return taken
}

func (t *tally[K]) putBack(taken []counted[K]) {
	for _, c := range taken {
		t.add(c.key, c.count)
	}
}
