package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/pg"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
)

// excess records where a run has exceeded the fault budget. Only the affected objects may lose writes, and each loss is
// reported.
type excess struct {
	why     string               // the first reason; empty while the run is within the budget
	exposed map[string]*exposure // by object; never iterated
	// The objects that snapshots may report as lost, although their heads are within the budget; never iterated.
	snapsExposed map[string]*exposure
	load         loadExcess
	splits       []splitBrain
}

// exposure records when an object left the budget, and because of which OSD's disk.
type exposure struct {
	at  time.Duration
	osd string
}

// isBeyond reports whether an object may lose acknowledged writes.
func (b *budget) isBeyond(object string) bool { return b.exposed[object] != nil }

// exceed records that the run has exceeded the fault budget.
func (b *budget) exceed(why string) {
	if b.why == "" {
		b.why = why
		b.c.w.Note("nemesis", "beyond the budget", why)
		b.story.narrate("sim", "beyond the fault budget: "+why)
	}
}

// exceedFor takes an object out of the budget because of fault f.
func (b *budget) exceedFor(object string, f *diskFault, why string) {
	b.exceed(why)
	if !b.isBeyond(object) {
		b.exposed[object] = &exposure{b.c.w.now - b.c.began, f.node.name}
	}
}

// exceedInPG takes the objects that two faults both affect out of the budget.
func (b *budget) exceedInPG(f, earlier *diskFault) {
	why := fmt.Sprintf("%v, while pg %s already had %v", f, b.c.pgName(f.span.PG), earlier)
	b.exceed(why)
	if f.node == nil {
		f, earlier = earlier, f
	}
	b.load.doubled = append(b.load.doubled, [2]diskFault{*f, *earlier})
	for _, name := range b.c.names {
		if b.affects(f, name) && b.affects(earlier, name) {
			b.exceedFor(name, f, why)
			b.of(name).lastCovered = nil
		}
	}
}

// mayStayDown reports whether a PG has faults on two disks that affect the same object, from which it may never recover.
func (b *budget) mayStayDown(id osdmap.PGID) bool {
	if b.why == "" {
		return false
	}
	hits := func(f *diskFault) bool {
		if f.object != "" {
			return b.c.pgOf(f.object) == id
		}
		return f.span.Has(store.Key{Pool: id.Pool, Hash: id.Seed})
	}
	return slices.ContainsFunc(b.faults, func(f diskFault) bool {
		return hits(&f) && slices.ContainsFunc(b.faults, func(g diskFault) bool { return g.disk != f.disk && g.overlaps(&f) && hits(&g) })
	})
}

// staysDown reports whether a PG is not clean, and does not have to be.
func (b *budget) staysDown(id osdmap.PGID) bool { return b.mayStayDown(id) && !b.c.isCleanPG(id) }

// noteRevert is called when the operator reverts a PG's unfound objects.
func (b *budget) noteRevert(id osdmap.PGID) {
	for _, name := range b.c.names {
		b.noteGivenUp(id, name)
	}
}

// noteGivenUp is called when an operator or a client's write (protocol 8.10) gives up an object's version in a PG. If no
// replica can prove that the version was never acknowledged, the snapshots must report it as lost (protocol 25.10). Two
// combinations of faults destroy that proof, and neither excuses anything about the object's head:
//
//   - The object's faulty disk was the PG's only member in some map since the object's last covered write.
//   - The object is corrupt on one disk, and a corrupt record has made a second disk of the PG untrustworthy (8.5).
func (b *budget) noteGivenUp(id osdmap.PGID, name string) {
	for _, f := range b.faults {
		if f.node == nil || b.c.pgOf(name) != id || !b.affects(&f, name) {
			continue
		}
		var why string
		isSecond := func(g diskFault) bool { return g.inRecord && g.disk != f.disk && g.span.Has(b.c.keyOf(name)) }
		if at := slices.IndexFunc(b.faults, isSecond); at >= 0 && f.object == name {
			why = fmt.Sprintf("%v, while pg %s also had %v", &f, b.c.pgName(id), &b.faults[at])
		} else if b.c.wasOnlyMember(f.disk, b.c.keyOf(name), b.of(name).covered.Epoch) {
			why = fmt.Sprintf("%v, which served pg %s alone", &f, b.c.pgName(id))
		} else {
			continue
		}
		b.exceed(why)
		b.snapsExposed[name] = &exposure{b.c.w.now - b.c.began, f.node.name}
	}
}

// noteEffect notices a client's write that gives up a corrupt version of one of the workload's objects. Only the
// primary's log shows that, since the sub-writes look like any others if it overwrites its copy in place.
func (b *budget) noteEffect(e core.Effect) {
	line, _ := e.(core.Log)
	if line.Message != pg.GivesUpForWrite {
		return
	}
	for _, name := range b.c.names {
		if slices.Contains(line.Args, any(b.c.keyOf(name).String())) {
			b.noteGivenUp(b.c.pgOf(name), name)
		}
	}
}

// wasOnlyMember reports whether a map since the given epoch has allowed a disk to serve an object alone.
func (c *Cluster) wasOnlyMember(disk osdmap.UUID, key store.Key, since osdmap.Epoch) bool {
	var scratch placement.Scratch
	return slices.ContainsFunc(c.states(), func(s core.State) bool {
		m := s.(*mon.State).Map()
		if m == nil || m.Epoch() < since {
			return false
		}
		pool, exists := m.Pool(key.Pool)
		if !exists || pool.MinSize > 1 {
			return false
		}
		mapper, err := c.atlas.Mapper(m)
		if err != nil {
			panic("sim: " + err.Error())
		}
		mapping := mapper.Map(&scratch, &pool, pool.PGOf(key.Hash))
		primary, _ := m.OSD(mapping.ActingPrimary)
		return len(mapping.ActingMembers()) == 1 && primary.Store == disk
	})
}

// losses lists the invariants that losing data, or waiting for lost data, can violate. The other invariants must hold
// no matter what is destroyed: no daemon aborts, no map epoch goes backwards, no read returns data that was never
// written, and replicas agree.
var losses = []string{"I1", "I2", "I3", "I4", "I5", "I7", "I10", "I11", "I12", "I13", "I14"}

// cites reports whether a checker's name cites one of the invariants.
func cites(what string, invariants ...string) bool {
	return slices.ContainsFunc(invariants, func(rule string) bool {
		return strings.Contains(what, "("+rule+")") || strings.Contains(what, "("+rule+",")
	})
}

// followsFromExcess reports whether a checker's finding is a consequence of exceeding the budget, rather than a bug.
// A finding that names neither an object nor a PG is never excused.
func (b *budget) followsFromExcess(what string, about subject) bool {
	switch {
	case what == twoPrimaries && b.isSplit(about.pg):
		return true
	case b.why == "" || !cites(what, losses...):
		return false
	case what == snapshotLost && b.snapsExposed[about.object] != nil:
		return true
	case about.object != "":
		return b.isBeyond(about.object)
	}
	return b.mayStayDown(about.pg)
}

// splitHistory divides the history into the part that must be linearizable, and the complete histories of the objects
// that have left the budget.
//
// A comparison uses the record of an object that is corrupt everywhere (protocol 8.10), even if that write was never
// acknowledged. If that cannot be proven, and the version is given up (see noteGivenUp), the comparison is left out.
func (b *budget) splitHistory() (within, beyond []history.Operation) {
	if b.why == "" {
		return b.ledger.history, nil
	}
	for i, op := range b.ledger.history {
		if b.snapsExposed[op.Object] != nil && slices.Contains(b.ledger.sawRemains, i) {
			continue
		}
		if e := b.exposed[op.Object]; e != nil {
			within, beyond = append(within, history.UpTo(b.ledger.history[i:i+1], b.c.began+e.at)...), append(beyond, op)
		} else {
			within = append(within, op)
		}
	}
	return within, beyond
}
