package pg

import (
	"fmt"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// waitsFor returns what a request is waiting for, if it is a listing.
func (li *lister) waitsFor(r core.Request) Waits {
	for _, l := range li.lists {
		if l.request == r {
			return li.listingWaitsFor(l)
		}
	}
	return Waits{Text: fmt.Sprintf("for pg %v", li.cfg.PG)}
}

// listingWaitsFor returns what a listing is waiting for. It checks the conditions in the same order as serveLists.
func (li *lister) listingWaitsFor(l *listing) Waits {
	if w, waits := li.queue.servingWaitsFor(true); waits {
		return w
	}
	switch {
	case l.step == listReading:
		return ownDisk
	case l.step == listWithheld:
		return li.writesWaitFor()
	case li.queue.recovery.isRepairingAny() || li.group.mayHaveLostObjects():
		return li.comparisonWaitsFor()
	case li.awaitsWrites(l):
		return li.writesWaitFor()
	case l.step == listDescribing:
		silent := li.group.membersWhere(func(q *peer) bool { return len(li.unanswered(l.inquiry, q)) > 0 })
		if len(silent) > 0 {
			return Waits{fmt.Sprintf("for %s to describe objects that %v is missing", namesOf(silent), li.cfg.OSD), silent}
		}
	case l.step == listRecovering:
		return li.objectWaitsFor(l.awaited[0])
	}
	return Waits{Text: fmt.Sprintf("for the repair of a corrupt record in pg %v", li.cfg.PG)}
}

// writesWaitFor describes the wait for writes in flight.
func (li *lister) writesWaitFor() Waits {
	w := li.queue.writer.writeWaitsFor(nil)
	w.Text = fmt.Sprintf("for writes in pg %v that it may reflect, which wait %s", li.cfg.PG, w.Text)
	return w
}

// comparisonWaitsFor describes the wait of a primary whose store may have lost objects (8.5).
func (li *lister) comparisonWaitsFor() Waits {
	text := fmt.Sprintf("for the repair of pg %v, because %v may have lost objects", li.cfg.PG, li.cfg.OSD)
	awaited := li.group.awaitedForComparison()
	switch {
	case len(awaited) > 0:
		text += "; the repair needs " + namesOf(awaited)
	case li.group.someMissing() && li.m.Has(osdmap.FlagNoRecover):
		text += "; the repair follows recovery, which the flag norecover has paused"
	case li.group.someMissing():
		text += "; the repair follows recovery"
	}
	return Waits{text, awaited}
}

// objectWaitsFor describes the wait for an object that has to be recovered before it can be listed.
func (li *lister) objectWaitsFor(k store.Key) Waits {
	rec := li.queue.recovery
	object := fmt.Sprintf("object %q in pg %v", clipText(k.Name), li.cfg.PG)
	w, _ := rec.waitsFor(k)
	switch {
	case rec.isUnfound(k):
		w.Text = fmt.Sprintf("for %s, which is unfound; see: zeph pg unfound list %v", object, li.cfg.PG)
	case rec.whyRejected(k) != "":
		w.Text = fmt.Sprintf("for the recovery of %s, but %s", object, rec.whyRejected(k))
	case len(rec.tooFullOSDs()) > 0:
		w.OSDs = rec.tooFullOSDs()
		w.Text = fmt.Sprintf("for space on %s, to recover %s", namesOf(w.OSDs), object)
	case rec.mayBeUndone(k):
		w.Text = fmt.Sprintf("for the recovery of %s, which is not on two acting OSDs yet", object)
	default:
		w.Text = fmt.Sprintf("for the recovery of %s, which no acting OSD can describe", object)
	}
	return w
}
