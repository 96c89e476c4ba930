package mon

import (
	"zeph/pkg/core"
	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// noteOutdated records that an OSD has a newer map than any committed to the replicated log, which means that the
// monitors' state is outdated. Call it only after a barrier; otherwise this monitor may simply be behind in applying
// entries.
func (l *leader) noteOutdated(id osdmap.OSDID, epoch osdmap.Epoch) {
	if !l.view().IsOutdated() {
		l.c.log(core.Error, "the monitors have an old state", "epoch", l.c.st.Epoch(), "osd", id, "has", epoch)
	}
	l.soft.Outdated = soft.Outdated{OSD: id, Epoch: epoch, At: max(l.c.now.Mono, 1)}
}

// checkMapEpoch checks, after a barrier, whether an OSD has a newer map than the monitors.
func (l *leader) checkMapEpoch(id osdmap.OSDID, epoch osdmap.Epoch) {
	if epoch > l.c.st.Epoch() {
		l.afterBarrier(asker{}, func() {
			if epoch > l.c.st.Epoch() {
				l.noteOutdated(id, epoch)
			}
		})
	}
}

// bootWithNewerMap handles a boot request from an OSD whose map appeared to be newer than the monitors' map. It runs
// after a barrier, when the epochs can be compared reliably.
func (l *leader) bootWithNewerMap(a asker, ask *wire.Boot) {
	if ask.Epoch > l.c.st.Epoch() {
		l.noteOutdated(ask.OSD, ask.Epoch)
		s := l.soft.OSD(ask.OSD)
		s.BootWaits, s.BootWaitsAt = "the monitors have an old state", l.c.now.Mono
		l.c.fail(a, outdatedError(l.view(), wire.Busy))
		return
	}
	l.boot(a, ask)
}

// outdatedError returns an error that explains why the monitors' state is outdated and what to do next.
func outdatedError(v *soft.View, code wire.Code) *wire.Error {
	return code.Errorf("%s. %s", v.OutdatedSummary(), outdatedNext)
}

const outdatedNext = "Stop the monitors and recover their state from the OSDs, whose data is intact: zeph-mon recover --from-osds --help"

// cancelAll cancels all intents in the queue.
func (l *leader) cancelAll() {
	queue := l.queue
	l.queue = nil
	for _, in := range queue {
		in.cancel(l, outdatedError(l.view(), wire.Busy))
	}
}
