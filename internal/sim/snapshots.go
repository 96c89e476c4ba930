package sim

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// snapshots is a client that creates, reads, lists and removes snapshots. It also holds the observations that the
// snapshot checkers use. It exists only in runs with the fault "snap".
type snapshots struct {
	*client
	rand    *core.Rand
	created int // number of snapshots requested so far

	sealed   osdmap.Epoch // newest snapshot of the first pool whose creation has been acknowledged
	writes   []snapWrite  // all acknowledged writes, in order of their replies
	readings []snapReading
}

const (
	maxSimSnaps = 4

	lossMarkerText = "the snapshot has lost this version" // in the error from reading a loss marker (protocol 25.10)
)

// addSnapshots adds the snapshot fault to the faults picked for a seed. For a third of the seeds, it also adds PG
// splits.
func (s *settings) addSnapshots(seed uint64) {
	r := core.RandFor(seed, "draw/snapshots")
	s.addFault("snap", pick(r, 300*time.Millisecond, time.Second, 2*time.Second))
	if r.IntN(3) == 0 {
		s.addFault("resize", 4*time.Second)
	}
}

// startSnapshots adds the client that works with snapshots, if the run has that fault.
func (cs *clientSet) startSnapshots() {
	if cs.c.cfg.hasFault("snap") {
		cs.snaps = &snapshots{client: cs.add("snaps", false), rand: core.RandFor(cs.c.cfg.Seed, "snaps")}
		cs.snaps.n.Start()
		cs.snaps.browse()
		cs.snaps.rollBackOften(core.RandFor(cs.c.cfg.Seed, "snaps/rollback"))
	}
}

// changeSnapshots creates or removes a snapshot of the first pool.
func changeSnapshots(f *fault) {
	s, pool := f.clients.snaps, &f.c.pools[0]
	if s == nil || pool.K > 0 {
		return
	}
	if f.clients.useOmap && f.chance(5) {
		s.padOmap(fmt.Sprint("reg.", f.rand.IntN(f.c.cfg.Workload.Objects)))
	}
	if all := s.existing(); f.rand.IntN(maxSimSnaps+1) < len(all) {
		s.command(nil, "snap rm", "name", pool.Name, "snap", pick(f.rand, all...).Name)
		return
	}
	s.created++
	name := fmt.Sprint("s", s.created)
	s.command(func(d objecter.Done) {
		if d.Err == nil {
			s.awaitSealed(name)
		}
	}, "snap create", "name", pool.Name, "snap", name)
}

// existing returns the first pool's snapshots in the newest map.
func (s *snapshots) existing() []osdmap.Snap { return s.c.state().Map().Snaps(s.c.pools[0].id) }

// awaitSealed polls the monitors until no PG can add a write to a snapshot, as the client library does.
func (s *snapshots) awaitSealed(name string) {
	s.command(func(d objecter.Done) {
		var p status.SnapPending
		switch {
		case s.stopped || errors.Is(d.Err, wire.NoSnapshot) || errors.Is(d.Err, wire.NoPool):
		case d.Err == nil && json.Unmarshal(d.Bulk, &p) == nil && len(p.PGs) == 0:
			s.sealed = max(s.sealed, p.ID)
		default:
			s.c.w.After(100*time.Millisecond, func() { s.awaitSealed(name) })
		}
	}, "snap pending", "name", s.c.pools[0].Name, "snap", name)
}

// padOmap adds filler entries to an object's omap. They sort before the entry that holds the object's value, so a
// partially copied clone is missing the value.
func (cl *client) padOmap(object string) {
	steps := []wire.Step{{Op: wire.StepExists}}
	for i := range cl.c.cfg.paddingEntries() {
		steps = append(steps, wire.Step{Op: wire.StepSetOmap, Name: fmt.Sprintf("p%04d", i)})
	}
	at := objecter.Object{Pool: objecter.Pool{Name: cl.c.poolOf(object).Name}, Name: object}
	cl.submit(func(t core.Token) core.Event { return objecter.Write{Token: t, Object: at, Steps: steps} }, func(objecter.Done) {})
}

// browse keeps reading random objects from random snapshots, and sometimes lists one.
func (s *snapshots) browse() {
	s.c.w.After(randomDuration(s.rand, 0, 100*time.Millisecond), func() {
		if s.stopped {
			return
		}
		s.browse()
		const maxOpen = 8
		if all := s.existing(); len(all) > 0 && len(s.open) < maxOpen {
			snap := pick(s.rand, all...)
			if s.rand.IntN(10) == 0 {
				s.list(snap, wire.Cursor{}, nil)
			} else {
				s.read(snap, pick(s.rand, s.c.names...), nil)
			}
		}
	})
}

// withMap calls do once the client's map has the snapshot.
func (s *snapshots) withMap(snap osdmap.Snap, do func()) {
	s.submit(func(t core.Token) core.Event { return objecter.GetMap{Token: t, AtLeast: snap.ID} }, func(objecter.Done) { do() })
}

// read reads an object from a snapshot and records the result. It then calls done, which may be nil, with the error if
// the request has failed without a result.
func (s *snapshots) read(snap osdmap.Snap, object string, done func(error)) {
	if s.c.poolOf(object).id != snap.Pool {
		return
	}
	op := &history.Operation{Client: s.n.name, Object: object, Kind: history.Read}
	isFaulty := func() bool { return s.set.budget.mayFailReads(s.c.keyOf(object)) }
	wasFaulty := isFaulty()
	s.withMap(snap, func() {
		s.submit(func(t core.Token) core.Event {
			read := s.eventFor(op, t, 0).(objecter.Read)
			read.Object.Pool, read.Object.Snap = objecter.Pool{ID: snap.Pool}, snap.ID
			return read
		}, func(d objecter.Done) {
			reply, ok := d.Body.(*wire.ReadReply)
			var failure error
			switch {
			case d.Err == nil:
				s.record(snapReading{snap: snap, object: object, version: reply.Version, value: s.parseValue(op, d), hasValue: true})
			case ok && reply.Version.IsZero():
				s.record(snapReading{snap: snap, object: object})
			case ok:
				s.changed(snap, object, fmt.Sprintf("version %v is incomplete: %v", reply.Version, d.Err))
				// The intact replicas of a corrupt clone may be unreachable for a while, but a loss marker is permanent.
			case errors.Is(d.Err, wire.Damaged) &&
				((!wasFaulty && !isFaulty()) || strings.Contains(d.Err.Error(), lossMarkerText)):
				s.lost(snap, object, d.Err)
			default:
				failure = d.Err
			}
			if done != nil {
				done(failure)
			}
		})
	})
}

// list lists a snapshot in small pages, and records the result for every object. found holds the earlier pages.
func (s *snapshots) list(snap osdmap.Snap, from wire.Cursor, found []wire.Listed) {
	s.withMap(snap, func() {
		s.submit(func(t core.Token) core.Event {
			size := uint32(1 + s.rand.IntN(8))
			return objecter.ListPool{Token: t, Pool: objecter.Pool{ID: snap.Pool}, Snap: snap.ID, From: from, Max: size}
		}, func(d objecter.Done) {
			page, ok := d.Body.(*wire.ListReply)
			switch {
			case !ok || d.Err != nil || slices.ContainsFunc(page.Objects, func(o wire.Listed) bool { return o.Corrupt }):
			case page.More:
				s.list(snap, page.Next, append(found, page.Objects...))
			default:
				s.recordListing(snap, append(found, page.Objects...))
			}
		})
	})
}

func (s *snapshots) isIdle() bool { return len(s.open) == 0 }
