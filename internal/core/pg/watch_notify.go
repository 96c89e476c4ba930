package pg

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// notify is the state of a notify request that has not completed yet.
type notify struct {
	parked
	asker   wire.Asker
	from    string
	floor   uint64
	payload []byte
	unacked int            // number of watches that have yet to acknowledge it
	results []wire.Watcher // the watches that have acknowledged the notify or expired
	charged int            // its part of WatchLoad.resultBytes
	started bool           // it has been offered to the watches; until then, it waits for room for its results
}

const (
	// maxNotifyBytes limits the memory of an OSD's notifies in progress. It is well below a session's flow-control
	// window, so that a client's own notifies cannot block the acknowledgements that they are waiting for.
	maxNotifyBytes = 16 << 20
	notifyOverhead = 1 << 10 // bytes charged for each request, in addition to its payload

	// maxResultBytes limits the memory that the watchers' replies to an OSD's notifies in progress may take.
	maxResultBytes = 32 << 20

	maxNotifyResults = 10 * wire.MaxWatchers // keeps the reply to a notify within the message size limit
)

// reserve charges a request with a payload of n bytes to the OSD's limit.
func (ws *watchers) reserve(n int) *wire.Error {
	if ws.cfg.Watches.notifyBytes+n+notifyOverhead > maxNotifyBytes {
		return wire.Busy.Errorf("%v has %d MiB of notifies in progress", ws.cfg.OSD, maxNotifyBytes>>20)
	}
	ws.cfg.Watches.notifyBytes += n + notifyOverhead
	return nil
}

// release undoes reserve.
func (ws *watchers) release(n int) { ws.cfg.Watches.notifyBytes -= n + notifyOverhead }

// releaseNotify releases the memory of a notify that has ended.
func (ws *watchers) releaseNotify(n *notify) {
	ws.release(len(n.payload))
	ws.cfg.Watches.resultBytes -= n.charged
}

// handleNotify queues a notify for all watchers of an object.
func (ws *watchers) handleNotify(o *watched, r core.Received, body *wire.Notify) *wire.Error {
	if err := wire.CheckNotifyPayload(len(r.Bulk)); err != nil {
		return err
	}
	asker := wire.Asker{GID: r.From.GID, Request: r.ID}
	if i := slices.IndexFunc(o.notifies, func(n *notify) bool { return n.asker == asker }); i >= 0 {
		ws.host.emit(core.Drop{To: o.notifies[i].request}) // the client has given up on the earlier attempt
		o.notifies[i].request = r.Request
		return nil
	}
	if err := ws.reserve(len(r.Bulk)); err != nil {
		return err
	}
	n := &notify{
		parked: ws.park(r, body.Timeout), asker: asker, from: r.From.Entity.String(), floor: body.Floor, payload: r.Bulk,
	}
	o.notifies = append(o.notifies, n)
	ws.startNotifies(o)
	return nil
}

// startNotifies offers an object's waiting notifies to its watches, in order, while there is room for their results. An
// object leaves free a quarter of what its earlier notifies take, so that a slow watcher does not block other objects.
func (ws *watchers) startNotifies(o *watched) {
	each := len(o.watches) * wire.MaxNotifyReply
	for earlier, n := range o.notifies {
		if n.started {
			continue
		}
		if ws.cfg.Watches.resultBytes+each+earlier*each/4 > maxResultBytes {
			return
		}
		n.started = true
		for _, w := range o.watches {
			ws.offer(n, w)
		}
	}
}

// offer queues the notify for delivery to a watch and makes it wait for the acknowledgement. If the watch expired and
// has registered again, its earlier result is discarded.
func (ws *watchers) offer(n *notify, w *watch) {
	n.charged += wire.MaxNotifyReply
	ws.cfg.Watches.resultBytes += wire.MaxNotifyReply
	n.results = slices.DeleteFunc(n.results, func(r wire.Watcher) bool { return isSameWatch(&r, &w.who) })
	n.unacked++
	w.unacked = append(w.unacked, n)
}

// acknowledge records the watcher's reply to a notify, if that notify is waiting for it.
func (w *watch) acknowledge(asker wire.Asker, reply []byte) {
	i := slices.IndexFunc(w.unacked, func(n *notify) bool { return n.asker == asker })
	if i < 0 {
		return
	}
	n, result := w.unacked[i], w.who
	result.Reply = reply
	n.results = append(n.results, result)
	n.unacked--
	w.unacked = slices.Delete(w.unacked, i, i+1)
}

// completeNotifies replies to the notifies with no outstanding acknowledgements, and to all list-watchers requests. The
// caller must have checked that this primary knows all of the object's watchers.
func (ws *watchers) completeNotifies(o *watched) {
	o.notifies = slices.DeleteFunc(o.notifies, func(n *notify) bool {
		isComplete := n.started && n.unacked == 0
		if isComplete {
			ws.endNotify(n, "")
		}
		return isComplete
	})
	for _, l := range o.listings {
		reply := &wire.WatchersReply{}
		for _, w := range o.watches {
			reply.Watchers = append(reply.Watchers, w.who)
		}
		ws.host.emit(core.Reply{To: l.request, Epoch: ws.Epoch(), Body: reply})
		ws.release(0)
	}
	o.listings = nil
}

// endNotify replies to a notify. waits is empty unless the notify has timed out.
func (ws *watchers) endNotify(n *notify, waits string) {
	reply := &wire.NotifyReply{Watchers: n.results, Waits: waits}
	ws.host.emit(core.Reply{To: n.request, Epoch: ws.Epoch(), Body: reply})
	ws.releaseNotify(n)
}

// expireNotifies ends the notifies and listings that have timed out.
func (ws *watchers) expireNotifies(o *watched) {
	o.notifies = slices.DeleteFunc(o.notifies, func(n *notify) bool {
		if !ws.now.After(n.deadline) {
			return false
		}
		if !n.started {
			ws.host.fail(n.request, wire.Busy.Errorf("%v has too many notifies in progress for this number of watchers", ws.cfg.OSD))
			ws.releaseNotify(n)
			return true
		}
		waits := ws.graceText()
		if late := o.withdraw(n); len(late) > 0 {
			waits = "for an acknowledgement from " + strings.Join(late, ", ")
		}
		ws.endNotify(n, ws.waitsFor(waits))
		return true
	})
	o.listings = slices.DeleteFunc(o.listings, func(l parked) bool {
		if !ws.now.After(l.deadline) {
			return false
		}
		ws.host.fail(l.request, wire.Expired.Errorf("object %v: it waited %s", o.key, ws.waitsFor(ws.graceText())))
		ws.release(0)
		return true
	})
}

// graceText describes the wait for the end of the grace period.
func (ws *watchers) graceText() string {
	return fmt.Sprintf("for watchers to reconnect, which takes %v after pg %v has peered", wire.WatchLease, ws.cfg.PG)
}

// withdraw stops delivering a notify. It records the watches that have not acknowledged it as late, and returns the
// names of their clients.
func (o *watched) withdraw(n *notify) (clients []string) {
	for _, w := range o.watches {
		if i := slices.Index(w.unacked, n); i >= 0 {
			w.unacked = slices.Delete(w.unacked, i, i+1)
			late := w.who
			late.Late = true
			n.results, clients = append(n.results, late), append(clients, late.Client)
		}
	}
	slices.Sort(clients)
	return slices.Compact(clients)
}
