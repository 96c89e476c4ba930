package osd

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// call replies to one of the OSD's requests, or holds it until a command completes it.
func (p *play) call(e core.Call) {
	answer := func(body any, bulk []byte) {
		p.put(core.Answered{Token: e.Token, From: e.To.Peer, Epoch: p.atlas.newest().Epoch(), Body: body, Bulk: bulk})
	}
	switch b := e.Body.(type) {
	case *wire.GetMaps:
		what := fmt.Sprintf("maps after %d", b.After)
		if b.Whole {
			what = fmt.Sprintf("map %d", b.Epoch)
		}
		id, osd := osdOf(e.To.Entity)
		if osd && p.pings[id] != "" {
			p.refuse(e, id)
			return
		}
		if b.Whole || b.After != p.atlas.newest().Epoch() {
			p.show("asks %v for %s", e.To.Entity, what)
		}
		body, bulk := p.atlas.answer(b, p.atlas.newest().Epoch())
		if !osd {
			p.outdate(body)
		}
		answer(body, bulk)
	case *wire.Ping:
		id, _ := osdOf(e.To.Entity)
		if how := p.paths[id.String()+" "+e.Class.String()]; how != "" && p.pings[id] == "" {
			p.after(e, map[string]error{"lost": core.ErrTimeout, "unread": core.ErrStill, "busy": core.ErrBusy, "old": wire.WrongClass.Errorf("ping")}[how])
			return
		}
		if trip := p.roundTrips[id]; trip > 0 {
			p.pongAfter(e, trip)
			return
		}
		switch p.pings[id] {
		case "":
			answer(&wire.Pong{Sent: b.Sent, Clock: uint64(p.now.Microseconds())}, nil)
		case "narrow":
			if e.Full {
				p.after(e, core.ErrTimeout)
				return
			}
			answer(&wire.Pong{Sent: b.Sent, Clock: uint64(p.now.Microseconds())}, nil)
		case "opening":
			p.put(core.Answered{Token: e.Token, From: e.To.Peer, Err: core.ErrOpening})
		case "stuck":
			answer(&wire.Pong{Sent: b.Sent, Commit: uint64(p.now.Microseconds())}, nil)
		default:
			p.refuse(e, id)
		}
	case *wire.Reach:
		id, _ := osdOf(e.To.Entity)
		reached := wire.AllClasses
		if p.misses[id] {
			reached = wire.Classes(0).With(wire.Control)
		}
		answer(&wire.Reached{Classes: reached}, nil)
	case *wire.Beacon:
		shown := fmt.Sprintf("beacon: %d copies, leads %d, complete %v, unheard %v, term %d", b.Copies, len(b.PGs), b.Complete, unheard(b.Unheard), b.Term) + usageText(b)
		if p.beacons != nil {
			r := *p.beacons
			r.Epoch, r.Auth = p.atlas.newest().Epoch(), p.auth
			answer(&r, nil)
		}
		if shown == p.beacon && p.beacons != nil {
			return
		}
		p.beacon = shown
		if p.beacons != nil {
			p.show("%s", shown)
			return
		}
		p.wait(e, shown)
	case *wire.Boot:
		if b.Waits != "" {
			p.show("informs %v that it waits: %s", e.To.Entity, b.Waits)
			answer(&wire.Done{Epoch: p.atlas.newest().Epoch()}, nil)
			return
		}
		p.gid = b.GID
		p.wait(e, fmt.Sprintf("boot, map %d, %d gids", b.Epoch, len(b.GIDs)))
	case *wire.Failure:
		what := b.Reason.String()
		if b.Reason == wire.Blocked {
			what = b.Class.String() + " " + what
		}
		if b.Withdraw {
			what = "well again"
		}
		p.wait(e, fmt.Sprintf("osd.%d run %d: %s", b.Target, b.TargetGID, what))
	case *wire.Goodbye:
		p.wait(e, "goodbye")
	case *wire.UpThru:
		p.wait(e, fmt.Sprintf("up_thru %d", b.Want))
	case *wire.PGTemp:
		p.wait(e, fmt.Sprintf("pg_temp %v", b.Asks))
	default:
		p.t.Fatalf("call %T", b)
	}
}

// unheard describes the unresponsive peers that a beacon reports.
func unheard(list []wire.Unheard) []string {
	words := make([]string, len(list))
	for i, u := range list {
		words[i] = fmt.Sprintf("{%v %v %d}", u.OSD, u.Reason, u.For)
		if u.Reason == wire.Blocked {
			words[i] = fmt.Sprintf("{%v %v %v %d}", u.OSD, u.Class, u.Reason, u.For)
		}
	}
	return words
}

// refuse fails a call to an OSD: immediately if that OSD refuses connections, and with a timeout if it is unresponsive.
func (p *play) refuse(e core.Call, id osdmap.OSDID) {
	if p.pings[id] == "refuses" {
		p.put(core.Unreachable{To: e.To.Peer, Class: e.Class, Refused: true})
		p.put(core.Answered{Token: e.Token, From: e.To.Peer, Err: core.ErrDown})
		return
	}
	p.after(e, core.ErrTimeout)
}

// pongAfter replies to a ping after a round trip, unless the ping times out first.
func (p *play) pongAfter(e core.Call, trip time.Duration) {
	if trip > e.Timeout {
		p.after(e, core.ErrStill)
		return
	}
	p.timers = append(p.timers, timer{p.now + trip, core.Answered{Token: e.Token, From: e.To.Peer, Body: &wire.Pong{}}})
}

// after schedules a call to fail with err when its timeout expires.
func (p *play) after(e core.Call, err error) {
	p.timers = append(p.timers, timer{p.now + e.Timeout, core.Answered{Token: e.Token, From: e.To.Peer, Err: err}})
}

// wait holds a request until a command completes it.
func (p *play) wait(e core.Call, what string) {
	p.numbers++
	p.asked[p.numbers] = e
	p.show("request %d to %v: %s", p.numbers, e.To.Entity, what)
}

// outdate alters the reply to an osdmap request if the "monitors" command has given the monitors a stale or diverged
// state.
func (p *play) outdate(r *wire.GetMapsReply) {
	switch p.mons {
	case "", "well":
	case "other":
		r.Made = 1
	default:
		r.Newest, r.Changes = osdmap.Epoch(p.number(p.mons)), nil
	}
}
