package objecter

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A firewall, or a link that drops full-size packets, can partition a client from an OSD that other OSDs still reach.
// So when an operation goes unanswered for a while, the client pings the OSD on the connection that operations use (the
// data class). If no ping gets through, the client reports this to the monitors and includes the OSD's address in the
// operation's error.

// paths tracks the connections to OSDs that are slow to reply.
type paths struct {
	checkedAt time.Duration // when checkPaths last scanned the operations for slow replies
	failedAt  time.Duration // when failUnreachable last failed an operation; 0 if never
	backlogAt time.Duration // when any connection last had a backlog; 0 if never
	to        map[core.Peer]*path
}

// path is the connection to one OSD.
type path struct {
	pinging   bool          // a ping is in flight
	lostSince time.Duration // when the first lost ping was sent; 0 if none was lost
	// Send time of the first ping that timed out with no progress on the connection. It is 0 if there was no such ping,
	// or if the OSD has since replied to an operation.
	silentSince time.Duration
	reportedAt  time.Duration // when the monitors were last sent a report; 0 if never
	needsTicket bool          // the last ping was not sent, because the client has no ticket
}

const (
	slowAfter   = 1500 * time.Millisecond // how long to wait for a reply before pinging the OSD
	checkEvery  = time.Second
	pingWait    = time.Second     // ping timeout
	reportAfter = 3 * time.Second // how long pings must be lost before the OSD is reported
	reportEvery = 5 * time.Second
	maxPaths    = 64 // maximum number of OSDs that are pinged concurrently
	dataOfOSDs  = "public.data"
)

// nextPathCheck returns when to next check for OSDs that are slow to reply.
func (o *Objecter) nextPathCheck() time.Duration {
	if o.ops.len == 0 {
		return never
	}
	return max(o.ops.first.begun+slowAfter, o.paths.checkedAt+checkEvery)
}

// checkPaths pings the OSDs that have not replied to an operation for slowAfter.
func (o *Objecter) checkPaths() {
	if !o.now.After(o.nextPathCheck()) {
		return
	}
	o.paths.checkedAt = o.now.Mono
	o.failUnreachable()
	for peer, p := range o.paths.to {
		if !p.pinging && !o.isUp(peer) {
			delete(o.paths.to, peer)
		}
	}
	for op := o.ops.first; op != nil && o.now.Mono-op.begun >= slowAfter; op = op.next {
		if op.sends > 0 && op.why == "" && !op.queued && op.sentTo.Entity.Kind() == wire.OSD && o.isUp(op.sentTo.Peer) {
			o.pingPath(op.sentTo)
			o.reportObstacle(op)
		}
	}
}

// isUp reports whether the map shows this incarnation of an OSD as up.
func (o *Objecter) isUp(p core.Peer) bool {
	n, ok := p.Entity.Number(wire.OSD)
	if !ok || o.maps.m == nil {
		return false
	}
	osd, ok := o.maps.m.OSD(osdmap.OSDID(n))
	return ok && osd.Up && wire.GID(osd.GID) == p.GID
}

// pingPath sends an OSD a ping that fills a full-size packet, on the same connection that operations use.
func (o *Objecter) pingPath(to core.Dest) {
	p := o.paths.to[to.Peer]
	if p == nil {
		if len(o.paths.to) >= maxPaths {
			return
		}
		p = new(path)
		o.paths.to[to.Peer] = p
	}
	if p.pinging {
		return
	}
	p.pinging = true
	sent := max(o.now.Mono, 1)
	ping := core.Send{To: to, Class: wire.Data, Type: wire.TypePing, Body: &wire.Ping{Sent: uint64(sent / time.Microsecond)}, Reserved: true, Full: true}
	o.ask(ping, pingWait, func(ev core.Answered) {
		p.pinging = false
		if errors.Is(ev.Err, core.ErrStill) || errors.Is(ev.Err, core.ErrTimeout) || errors.Is(ev.Err, core.ErrDown) {
			p.silentSince = cmp.Or(p.silentSince, sent)
		}
		p.needsTicket = errors.Is(ev.Err, core.ErrNoTicket)
		switch {
		case p.needsTicket: // this says nothing about the OSD
			p.lostSince, p.silentSince, p.reportedAt = 0, 0, 0
		case errors.Is(ev.Err, core.ErrStill): // the OSD is hung (not reading), rather than partitioned
			p.lostSince, p.reportedAt = 0, 0
		case errors.Is(ev.Err, core.ErrReset), errors.Is(ev.Err, core.ErrQueueFull): // inconclusive
		case !errors.Is(ev.Err, core.ErrTimeout) && !errors.Is(ev.Err, core.ErrDown):
			// The OSD is not partitioned: it replied, is reading slowly, or runs a release that does not accept these
			// pings.
			delete(o.paths.to, to.Peer)
			return
		case p.lostSince == 0:
			p.lostSince = sent
		}
		o.reportCutOff(to.Peer, p)
	})
}

// reportCutOff reports an OSD to the monitors if pings have not reached it for a while.
func (o *Objecter) reportCutOff(osd core.Peer, p *path) {
	n, _ := osd.Entity.Number(wire.OSD)
	lostForLong := p.lostSince != 0 && o.now.Mono-p.lostSince >= reportAfter
	reportedRecently := p.reportedAt != 0 && o.now.Mono-p.reportedAt < reportEvery
	if !lostForLong || reportedRecently || !o.isUp(osd) {
		return
	}
	p.reportedAt = o.now.Mono
	report := &wire.CutOff{OSD: osdmap.OSDID(n), GID: osd.GID, For: millis(o.now.Mono - p.lostSince)}
	mon := o.cfg.Mons[o.maps.commandMon(o)]
	o.ask(core.Send{To: mon, Class: wire.Control, Type: wire.TypeCutOff, Body: report}, mapTimeout, func(core.Answered) {})
}

// ownRequest is a token bit that marks the objecter's internal requests, which are not tied to any operation.
const ownRequest = 1 << 63

// ask sends an internal request, one not tied to any operation, and passes the reply to the callback.
func (o *Objecter) ask(s core.Send, timeout time.Duration, then func(core.Answered)) {
	o.lastAsk++
	t := core.Token{N: o.lastAsk | ownRequest}
	o.asks[t.N] = then
	s.Epoch = o.epoch()
	o.emit(core.Call{Send: s, Token: t, Timeout: timeout})
}

// obstacle returns what the client knows to be holding up an operation that it has tried to send, or "".
func (o *Objecter) obstacle(op *op) string {
	if p := o.paths.to[op.sentTo.Peer]; p != nil && p.needsTicket {
		return "a new client with a key needs a ticket, and the monitors have not issued one; " +
			"to see whether they have a quorum: zeph mon raft"
	}
	if o.maps.m == nil || op.kind == osdCommand {
		return ""
	}
	pool, _ := o.maps.m.Pool(op.pg.Pool)
	acting := slices.DeleteFunc(slices.Clone(op.interval.Acting), func(id osdmap.OSDID) bool { return id == osdmap.NoOSD })
	if len(acting) == 0 || len(acting) >= int(pool.MinSize) {
		return ""
	}
	return fmt.Sprintf("a PG of pool '%s' has fewer OSDs than its min_size of %d; for details: zeph status",
		pool.Name, pool.MinSize)
}

// reportObstacle tells the caller when an operation's obstacle changes.
func (o *Objecter) reportObstacle(op *op) {
	if why := o.obstacle(op); why != op.obstacle {
		op.obstacle = why
		o.emit(Waiting{Token: op.token, Why: why})
	}
}

// unreachedText returns an error suffix with the OSD's address if pings are not reaching the OSD, and "" otherwise.
func (o *Objecter) unreachedText(to core.Dest) string {
	p := o.paths.to[to.Peer]
	if p == nil || p.lostSince == 0 {
		return ""
	}
	for _, a := range to.Addrs {
		if a.Name == dataOfOSDs {
			lost := (o.now.Mono - p.lostSince) / time.Second
			advice := "check the network and firewalls between it and this machine"
			if osdmap.IsLoopback(a.Addr) && slices.ContainsFunc(o.cfg.Mons, isBeyondLoopback) {
				advice = "other machines cannot reach this loopback address; set --public-network or --public-addr on the OSD"
			}
			return fmt.Sprintf("; nothing has reached it at %s for %d s: %s", strings.TrimPrefix(a.Addr, "tcp://"), lost, advice)
		}
	}
	return ""
}

func isBeyondLoopback(d core.Dest) bool {
	return slices.ContainsFunc(d.Addrs, func(a osdmap.Addr) bool { return !osdmap.IsLoopback(a.Addr) })
}
