package mon

import (
	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// differsAt reports whether the monitors are known to have another map for an epoch than the given one.
func (s *State) differsAt(e osdmap.Epoch, theirs mapsync.Identity) bool {
	return s.identityAt(e).Differs(theirs)
}

// checkMap compares an OSD's newest map with the monitors' history, and reports whether that history has diverged from
// the OSD's (protocol 14.13). If the OSD only appears to be ahead, checkMap decides after a barrier.
func (l *leader) checkMap(id osdmap.OSDID, epoch osdmap.Epoch, theirs mapsync.Identity) (diverged bool) {
	l.soft.NoteKnownKey(id) // the request was admitted
	switch st := l.c.st; {
	case epoch > st.Epoch():
		l.afterBarrier(asker{}, func() {
			if epoch > l.c.st.Epoch() {
				l.noteOutdated(id, epoch, false)
			}
		})
	case st.differsAt(epoch, theirs), st.neverIssued(epoch, theirs.Made):
		l.noteOutdated(id, epoch, true)
		return true
	case st.unconfirmed() != 0:
		l.soft.NoteWitness(id, epoch, l.c.now.Mono)
	}
	return false
}

// noteOutdated records that an OSD has a map that was never committed to the replicated log, which means that the
// monitors have lost epochs. Unless the histories have diverged, call it only after a barrier; otherwise this monitor
// may simply be behind in applying entries.
func (l *leader) noteOutdated(id osdmap.OSDID, epoch osdmap.Epoch, diverged bool) {
	v := l.view()
	if diverged && v.HasGivenUpMap(id, epoch) {
		return
	}
	if !v.IsOutdated() {
		l.c.log(core.Error, "the monitors have an old state", "epoch", l.c.st.Epoch(), "osd", id, "has", epoch)
	}
	l.soft.Outdated = softstate.Outdated{OSD: id, Epoch: epoch, Diverged: diverged, At: max(l.c.now.Mono, 1)}
	if v.Unconfirmed != 0 && v.Ahead[id] != epoch {
		l.enqueue(evidence{id, epoch}, urgent)
	}
}

// bootWithNewerMap handles a boot request from an OSD whose map appeared to be newer than the monitors' map. It runs
// after a barrier, when the epochs can be compared reliably.
func (l *leader) bootWithNewerMap(a asker, ask *wire.Boot) {
	if ask.Epoch > l.c.st.Epoch() {
		l.noteOutdated(ask.OSD, ask.Epoch, false)
		s := l.soft.OSD(ask.OSD)
		s.BootWaits, s.BootWaitsAt = "the monitors have an old state", l.c.now.Mono
		l.c.fail(a, outdatedError(l.view(), wire.Busy))
		return
	}
	l.boot(a, ask)
}

// outdatedError returns an error that explains why the monitors' state is outdated and what to do next.
func outdatedError(v *softstate.View, code wire.Code) *wire.Error {
	return code.Errorf("%s. %s", v.OutdatedSummary(), outdatedNext)
}

const outdatedNext = "If a monitor started before its disk was mounted, restart it with that disk. " +
	"Otherwise stop the monitors and recover their state from the OSDs, which keep their data: zeph-mon recover --from-osds --help"

// cancelChanges cancels all queued intents except evidence.
func (l *leader) cancelChanges() {
	queue := l.queue
	l.queue = nil
	for _, in := range queue {
		if _, keep := in.(evidence); keep {
			l.queue = append(l.queue, in)
		} else {
			in.cancel(l, outdatedError(l.view(), wire.Busy))
		}
	}
}

// While the clock is far behind the state's time, a map's creation time advances by up to this many milliseconds.
const (
	epochSpread    = 100 // small enough for the clock to catch up
	recoverySpread = 10_000
	farBehind      = 1000
)

// nextModified returns the creation time of the next map. Creation times never go back, but they also tell one
// history from another, so they must not stall while the clock is behind: the clock's last digits then decide the step.
func (s *State) nextModified(now, spread osdmap.UnixMilli) osdmap.UnixMilli {
	t := max(s.time, now)
	if s.m != nil {
		t = max(t, s.m.Modified())
	}
	if now+farBehind < t {
		t += 1 + now%spread
	}
	return t
}
