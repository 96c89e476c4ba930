package realtime

import (
	"cmp"
	"time"
	"unsafe"

	"zeph/internal/core"
	"zeph/internal/net/buffers"
	"zeph/internal/net/connlimit"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// The memory that an OSD may use for messages and reads (Config.Memory) is divided into the following parts. No part
// waits for another to become free, so OSDs cannot deadlock on each other.
//
//	3/4   received messages and their decoded bodies, until the core has processed them: see messenger.NewBudget
//	3/16  data that clients read, until it has been sent; a third is closed to slow clients: see readbudget.go
//	1/16  data from other reads, such as for recovery
//
// Replies to clients also count against a budget of half that size until they are sent, whatever they contain: see
// replies.go and readturns.go.
//
// While a primary replicates a write, it reuses the buffer of the client's message, so the data is not counted twice.

// limits returns the messenger limits. In an OSD, each peer may use only a share of the memory for in-flight messages.
func (w *World) limits() messenger.Limits {
	l := w.cfg.Limits
	w.limitConnections(&l)
	if w.cfg.Entity.Kind() == wire.Client {
		data := &l.Class[wire.Data]
		data.Overdraft = cmp.Or(data.Overdraft, wire.ReplyOverdraft)
	}
	if w.messageMemory == nil {
		return l
	}
	if data := &l.Class[wire.Data]; data.Window == 0 && data.Reserve == 0 {
		// Add headroom to the flow-control window. If it held only one maximum-size message, a Credit would have to be
		// sent every time a message is freed.
		const more = 4 << 20
		data.Window = max(wire.MaxDataFrame+more, int(w.cfg.Memory/8))
		data.Reserve = max(wire.MaxDataFrame, int(w.cfg.Memory/8))
	}
	return l
}

// limitConnections divides the connections that a daemon can afford, unless the limits are set explicitly. A quarter is
// for peers that have not identified themselves, so that daemons get through while clients use all of the rest.
func (w *World) limitConnections(l *messenger.Limits) {
	if len(w.cfg.Listen) == 0 {
		return
	}
	n, most := connlimit.Clients(), messenger.DefaultLimits()
	l.Strangers = cmp.Or(l.Strangers, min(most.Strangers, max(2, n/4/len(w.cfg.Listen))))
	n -= n / 4
	if w.cfg.Listen[messenger.Hints] != "" {
		l.Subscribers = cmp.Or(l.Subscribers, min(most.Subscribers, n/2))
		n /= 2
	}
	l.Clients = cmp.Or(l.Clients, n)
}

// dataEffect is an effect whose payload references the memory of a store read. free releases that memory.
type dataEffect struct {
	core.Effect
	bytes int
	free  func()
}

// stepRead passes the result of a read to the core. The read's memory is released once the resulting messages have been
// sent. Memory that these messages do not use is released immediately.
func (l *loop) stepRead(now core.Time, token core.Token, ev core.Event) {
	from := len(l.effects)
	l.effects = append(l.effects, l.core.Step(now, ev)...)
	taken := l.readers.takeMemory(token)
	if taken == nil {
		return
	}
	left, last := taken.bytes, from+onlyUser(l.effects[from:], taken.buffer, taken.once)
	for i := from; i < len(l.effects); i++ {
		n := 0
		switch e := l.effects[i].(type) {
		case core.Reply:
			n = min(len(e.Bulk), left)
		case core.Send:
			n = min(len(e.Bulk), left)
		}
		if n > 0 {
			left -= n
			size, owner := n, i == last
			l.effects[i] = dataEffect{l.effects[i], n, func() {
				if owner {
					buffers.Put(taken.buffer)
				}
				l.readers.release(taken, size)
			}}
		}
	}
	l.readers.release(taken, left)
}

// onlyUser returns the index of the only reply in effects that references the given client read buffer, or -1 if there
// is not exactly one such reply. The core sends the data of a client read once and keeps no reference to it. If
// sends is set, a one-way message counts as a reply; see meteredReader.ReadOnce.
func onlyUser(effects []core.Effect, memory []byte, sends bool) int {
	found := -1
	for i, e := range effects {
		var bulk []byte
		isReply := false
		switch e := e.(type) {
		case core.Reply:
			bulk, isReply = e.Bulk, true
		case core.Send:
			bulk, isReply = e.Bulk, sends
		case core.Call:
			bulk = e.Bulk
		}
		if len(bulk) == 0 || unsafe.SliceData(bulk) != unsafe.SliceData(memory) {
			continue
		}
		if found >= 0 || !isReply {
			return -1
		}
		found = i
	}
	return found
}

func (l *loop) carryOutData(e dataEffect) {
	switch inner := e.Effect.(type) {
	case core.Reply:
		l.reply(inner, e.free, e.bytes)
	case core.Send:
		l.currentRun().send(inner, e.free)
	}
}

// reportInProgressEvery is the interval between reports that the OSD is still working on a request.
const reportInProgressEvery = time.Second

// reportInProgress tells peers that the OSD is still working on their requests. Otherwise they would resend a request
// after five seconds, with all its data, just when the OSD can least afford the memory.
func (w *World) reportInProgress() {
	isDelayed := w.cfg.Clock() < time.Duration(w.slowUntil.Load()) || w.readsWaitForSlowClients()
	for s, requests := range w.box.takeStanding() {
		// OSDs are not told of a delay, because they would keep reporting it to each other.
		if isDelayed && s.Peer().Entity.Kind() != wire.OSD {
			s.ReportDelayed(requests)
		} else {
			s.ReportInProgress(requests)
		}
	}
}

// readsWaitForSlowClients reports whether reads are waiting for memory that holds the replies to slow clients.
func (w *World) readsWaitForSlowClients() bool {
	r := w.currentRun()
	return r != nil && w.readers != nil && w.readers.starving(starvingAfter) && r.nets[public].HasSlowTransfers(wire.Data)
}

const (
	evictSlowEvery = 250 * time.Millisecond
	starvingAfter  = time.Second // disconnect a slow client once client reads have waited this long for memory
)

// evictSlowClient disconnects a client that is not consuming its read replies while other clients' reads are waiting
// for memory, or are being refused.
func (w *World) evictSlowClient() {
	isStarving := w.readers != nil && w.readers.starving(starvingAfter)
	if !isStarving && w.replies.Held() < w.replies.Limit() {
		return
	}
	if r := w.currentRun(); r != nil {
		r.nets[public].EvictBlocked(wire.Data)
	}
}
