package pg

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// watchers implements watch and notify on the primary (24). A watch is a lease that the client renews with a long poll.
// Nothing is stored or replicated: after an interval change, the clients resend their requests to the new primary.
type watchers struct {
	*env
	peering progress
	lease   readLease
	queue   versions

	byKey   map[store.Key]*watched
	objects []*watched // the values of byKey, in a deterministic order
	stale   []*watched // objects whose version must be read at the end of this step

	// graceEnd is when the watches that earlier primaries granted have all expired or been renewed here (24.5). It is
	// notDue until the PG serves.
	graceEnd time.Duration
	couldAct bool // result of canAct after the last event
}

// watched is the state of an object that has watchers, or pending notify or list-watchers requests.
type watched struct {
	key      store.Key
	version  wire.PGVersion // zero if the object does not exist
	known    bool           // version has been read in this interval
	reading  bool           // a read of the version is scheduled or in flight
	watches  []*watch
	notifies []*notify // in arrival order
	listings []parked  // wire.Watchers requests
}

// watch is one watcher's lease.
type watch struct {
	who      wire.Watcher
	renewal  *wire.Watch   // the request that awaits a reply; nil if there is none
	parked                 // valid while renewal is set
	newestID uint64        // highest request id seen; used to detect delayed older requests
	granted  time.Duration // when the last reply was sent
	unacked  []*notify     // oldest first
}

// parked is a request that awaits a reply.
type parked struct {
	request  core.Request
	deadline time.Duration
}

// WatchLoad counts the watchers and notifies in all PGs of an OSD, which share its limits.
type WatchLoad struct {
	watches     int
	notifyBytes int // approximate memory used by notifies and listings in progress
	resultBytes int // the most that the results of the notifies in progress can grow to
}

const (
	// renewWatchEvery is how long the primary holds a renewal request if there is nothing to report. It is less than
	// one second, because a client that has waited that long starts polling the monitors for a newer map.
	renewWatchEvery = 800 * time.Millisecond

	defaultWatchTimeout = 30 * time.Second // for requests that have no timeout of their own
)

// newWatchers returns the watchers of a new primary. first is set if no other primary can have served the PG.
func newWatchers(e *env, peering progress, lease readLease, queue versions, first bool) watchers {
	graceEnd := notDue
	if first {
		graceEnd = 0
	}
	return watchers{env: e, peering: peering, lease: lease, queue: queue, graceEnd: graceEnd}
}

// handle accepts a wire.Watch, wire.Notify or wire.Watchers request.
func (ws *watchers) handle(r core.Received) {
	k, err := ws.queue.checkTarget(wire.WatchTarget(r.Body))
	if err != nil {
		ws.host.fail(r.Request, err)
		return
	}
	ws.lease.noteUse()
	o := ws.byKey[k]
	if o == nil {
		if ws.byKey == nil {
			ws.byKey = map[store.Key]*watched{}
		}
		o = &watched{key: k}
		ws.byKey[k], ws.objects = o, append(ws.objects, o)
	}
	switch body := r.Body.(type) {
	case *wire.Watch:
		err = ws.handleWatch(o, r, body)
	case *wire.Notify:
		err = ws.handleNotify(o, r, body)
	case *wire.Watchers:
		if err = ws.reserve(0); err == nil {
			o.listings = append(o.listings, ws.park(r, body.Timeout))
		}
	}
	if err != nil {
		ws.host.fail(r.Request, err)
	}
	ws.proceed(o)
}

func (ws *watchers) park(r core.Received, timeout wire.Millis) parked {
	return parked{r.Request, ws.now.Mono + cmp.Or(timeout.Duration(), defaultWatchTimeout)}
}

// handleWatch registers, renews or removes a watch.
func (ws *watchers) handleWatch(o *watched, r core.Received, body *wire.Watch) *wire.Error {
	if err := wire.CheckNotifyReply(len(r.Bulk)); err != nil {
		return err
	}
	who := wire.Watcher{GID: r.From.GID, Cookie: body.Cookie}
	i := slices.IndexFunc(o.watches, func(w *watch) bool { return isSameWatch(&w.who, &who) })
	if i < 0 {
		who.Client = r.From.Entity.String()
		if err := ws.register(o, who); err != nil {
			return err
		}
		i = len(o.watches) - 1
	}
	w := o.watches[i]
	superseded := func() *wire.Error { return wire.Overtaken.Errorf("the watch has a newer request") }
	switch {
	case r.ID < w.newestID:
		return superseded()
	// Drop the first attempt of a resent request, because its reply could be mistaken for the reply to the resend.
	case w.renewal != nil && r.ID == w.newestID:
		ws.host.emit(core.Drop{To: w.request})
	case w.renewal != nil:
		ws.host.fail(w.request, superseded())
	}
	w.renewal, w.parked, w.newestID = body, ws.park(r, body.Timeout), r.ID
	w.acknowledge(body.Ack, r.Bulk)
	if body.Close {
		ws.host.emit(core.Reply{To: r.Request, Epoch: ws.Epoch(), Body: &wire.WatchReply{}})
		ws.remove(o, w)
	} else if !o.known {
		ws.invalidate(o)
	}
	return nil
}

func isSameWatch(a, b *wire.Watcher) bool { return a.GID == b.GID && a.Cookie == b.Cookie }

// register adds a watch. The watch also receives the notifies already in progress, because it may be an existing watch
// that an earlier primary granted (24.4).
func (ws *watchers) register(o *watched, who wire.Watcher) *wire.Error {
	switch {
	case len(o.watches) >= wire.MaxWatchers:
		return wire.Denied.Errorf("the object already has %d watchers, which is the limit", wire.MaxWatchers)
	case ws.cfg.Watches.watches >= wire.MaxOSDWatchers:
		return wire.Denied.Errorf("%v already has %d watchers, which is the limit", ws.cfg.OSD, wire.MaxOSDWatchers)
	case len(o.notifies) > 0 && len(o.notifies[0].results) >= maxNotifyResults:
		return wire.Busy.Errorf("too many watchers have come and gone during a notify")
	}
	w := &watch{who: who, granted: never}
	for _, n := range o.notifies {
		if n.started {
			ws.offer(n, w)
		}
	}
	o.watches = append(o.watches, w)
	ws.cfg.Watches.watches++
	return nil
}

// remove forgets a watch, so that notifies no longer wait for it.
func (ws *watchers) remove(o *watched, w *watch) {
	for _, n := range w.unacked {
		n.unacked--
	}
	o.watches = slices.DeleteFunc(o.watches, func(other *watch) bool { return other == w })
	ws.cfg.Watches.watches--
}

// noteWrite is called when a write to any object completes.
func (ws *watchers) noteWrite(k store.Key) {
	if o := ws.byKey[k]; o != nil {
		ws.invalidate(o)
	}
}

// invalidate schedules a read of the object's version, unless one is already pending. A pending read is enough, because
// it holds the object's lock and therefore sees every write that completes before the read does.
func (ws *watchers) invalidate(o *watched) {
	if !o.reading {
		o.reading, ws.stale = true, append(ws.stale, o)
	}
}

// versionRead handles the result of reading an object's version.
func (ws *watchers) versionRead(o *watched, v wire.PGVersion, err *wire.Error) {
	o.version, o.known, o.reading = v, err == nil, false
	for _, w := range o.watches {
		switch {
		case err == nil || w.renewal == nil || !w.renewal.Start:
		case errors.Is(err, wire.Expired):
			ws.invalidate(o)
		default:
			ws.host.fail(w.request, err)
			w.renewal = nil
		}
	}
	ws.proceed(o)
}

// canAct reports whether this primary may grant watches and complete notifies. Both need the read lease, which proves
// that there is no newer primary (24.2, 24.4).
func (ws *watchers) canAct() bool { return ws.peering.serving() && ws.lease.isHeld() }

// proceed replies to those of an object's pending requests that can now be completed.
func (ws *watchers) proceed(o *watched) {
	if !ws.canAct() {
		return
	}
	ws.startNotifies(o)
	for _, w := range o.watches {
		if w.renewal != nil {
			ws.grant(o, w)
		}
	}
	if ws.now.After(ws.graceEnd) {
		ws.completeNotifies(o)
	}
}

// grant replies to a renewal if there is something to report, or if it has been held long enough (24.1). Only a watch's
// first request waits for the object's version to be read, so that existing watches do not expire while the object is
// being recovered.
func (ws *watchers) grant(o *watched, w *watch) {
	changed := o.known && o.version != w.renewal.Version
	switch {
	case w.renewal.Start && !o.known:
		return
	case !w.renewal.Start && !changed && len(w.unacked) == 0 && !ws.now.After(w.granted+renewWatchEvery):
		return
	}
	reply := &wire.WatchReply{Version: w.renewal.Version}
	if changed {
		reply.Version = o.version
	}
	var payload []byte
	if len(w.unacked) > 0 {
		n := w.unacked[0]
		reply.Notify, reply.From, reply.Floor, payload = n.asker, n.from, n.floor, n.payload
		reply.Left = wire.Millis(max(0, n.deadline-ws.now.Mono) / time.Millisecond)
	}
	ws.host.emit(core.Reply{To: w.request, Epoch: ws.Epoch(), Body: reply, Bulk: payload})
	w.renewal, w.granted = nil, ws.now.Mono
}

// afterEvent starts the grace period once the PG serves, and resumes the work that the event has unblocked.
func (ws *watchers) afterEvent() {
	if ws.graceEnd == notDue && ws.peering.serving() {
		ws.graceEnd = ws.now.Mono + ws.settings.plusDrift(wire.WatchLease)
	}
	if len(ws.objects) == 0 {
		return
	}
	stale := ws.stale
	ws.stale = nil
	for _, o := range stale {
		ws.queue.readVersion(o.key, func(v wire.PGVersion, err *wire.Error) { ws.versionRead(o, v, err) })
	}
	could := ws.couldAct
	if ws.couldAct = ws.canAct(); ws.couldAct && !could {
		for _, o := range ws.objects {
			ws.proceed(o)
		}
	}
}

// tick renews and expires watches, times out requests, and forgets objects that have no watches or requests left.
func (ws *watchers) tick() {
	ws.objects = slices.DeleteFunc(ws.objects, func(o *watched) bool {
		if len(o.notifies)+len(o.listings) > 0 {
			ws.lease.noteUse()
		}
		ws.expireWatches(o)
		ws.proceed(o)
		ws.expireNotifies(o)
		unused := len(o.watches)+len(o.notifies)+len(o.listings) == 0 && !o.reading
		if unused {
			delete(ws.byKey, o.key)
		}
		return unused
	})
}

// expireWatches fails the renewals that have timed out, and removes the watches whose lease has expired (24.3).
func (ws *watchers) expireWatches(o *watched) {
	for _, w := range slices.Backward(o.watches) {
		if w.renewal != nil && ws.now.After(w.deadline) {
			ws.host.fail(w.request, wire.Expired.Errorf("object %v: it waited %s", o.key, ws.waitsFor("for the object")))
			w.renewal = nil
		}
		if w.renewal == nil && ws.now.After(w.granted+ws.settings.plusDrift(wire.WatchLease)) {
			lapsed := w.who
			lapsed.Lapsed = true
			for _, n := range w.unacked {
				n.results = append(n.results, lapsed)
			}
			ws.remove(o, w)
		}
	}
}

// waitsFor describes what prevents this primary from granting watches and completing notifies. If nothing does, it
// returns the otherwise argument.
func (ws *watchers) waitsFor(otherwise string) string {
	if w, waits := ws.peering.waitsFor(); waits {
		return w.Text
	}
	if !ws.lease.isHeld() {
		return "for the read lease of pg " + ws.cfg.PG.String()
	}
	return otherwise
}

// due returns when the next tick is needed.
func (ws *watchers) due() time.Duration {
	if len(ws.objects) > 0 {
		return 0
	}
	return notDue
}

// stop fails all requests and forgets all watches, because the interval or round is ending.
func (ws *watchers) stop(reason *wire.Error) {
	for _, o := range ws.objects {
		for _, w := range o.watches {
			if w.renewal != nil {
				ws.host.fail(w.request, reason)
			}
		}
		ws.cfg.Watches.watches -= len(o.watches)
		for _, n := range o.notifies {
			// Some watchers may have received the notify, so its failure is never definite.
			ws.host.fail(n.request, wire.Interrupted.Errorf("%s", reason.Text))
			ws.releaseNotify(n)
		}
		for _, l := range o.listings {
			ws.host.fail(l.request, reason)
			ws.release(0)
		}
		*o = watched{}
	}
}

// QueryWatched is an object that has watchers.
type QueryWatched struct {
	Namespace string `json:"namespace,omitempty"`
	Object    string `json:"object"`
	Watchers  int    `json:"watchers"`
}

// maxQueryWatched limits the number of watched objects in the reply to "pg query".
const maxQueryWatched = 100

// describe adds the watched objects to the "pg query" reply.
func (ws *watchers) describe(q *Query) {
	for _, o := range ws.objects {
		q.Watchers += len(o.watches)
		if len(o.watches) > 0 && len(q.Watched) < maxQueryWatched {
			q.Watched = append(q.Watched, QueryWatched{o.key.Namespace, o.key.Name, len(o.watches)})
		}
	}
}
