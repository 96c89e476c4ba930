package mon

import (
	"errors"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/internal/core/paged"
	"zeph/internal/core/raftrecord"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// asker identifies a request and its sender, so that a reply can be sent.
type asker struct {
	req        core.Request
	entity     wire.Entity
	who        *wire.Who       // the sender's credentials, or nil
	key        wire.Asker      // unique request id
	lacks      osdmap.Features // see core.Received.Lacks
	forwarded  bool
	repeatable bool // the request is read-only or idempotent, so it is safe to retry
	isReadOnly bool // see core.Reply.ReadOnly
	identify   bool // see wire.Command.Identify
}

func (a asker) name() string { return a.entity.String() }

// reply sends the response to a request. It does nothing for a one-way message.
func (c *Core) reply(a asker, body any, bulk []byte) {
	if a.req == 0 {
		return
	}
	if a.identify {
		body = c.withCreated(body)
	}
	if a.forwarded {
		body = &wire.Forwarded{Body: wire.AppendBody(nil, body)}
	}
	c.emit(core.Reply{To: a.req, Epoch: c.st.Epoch(), Body: body, Bulk: bulk, ReadOnly: a.isReadOnly})
}

// fail replies to a request with an error.
func (c *Core) fail(a asker, err *wire.Error) {
	if a.req != 0 {
		c.emit(core.Fail{To: a.req, Epoch: c.st.Epoch(), Err: err})
	}
}

// drop discards a request without replying, because a newer one supersedes it.
func (c *Core) drop(a asker) {
	if a.req != 0 {
		c.emit(core.Drop{To: a.req})
	}
}

// received handles a message from another daemon or a client. Map requests are served locally; everything else goes to
// the leader, and is forwarded if this monitor is not the leader.
func (c *Core) received(ev core.Received) {
	a := asker{req: ev.Request, entity: ev.From.Entity, key: wire.Asker{GID: ev.From.GID, Request: ev.ID}, lacks: ev.Lacks}
	if ev.Who != nil {
		a.who = &ev.Who.Who
	}
	a.identify = asksIdentity(ev.Body)
	if c.rejectOtherCluster(a, ev.Body) || c.rejectAsStray(a) || c.rejectTooOld(a, &ev) || c.rejectOld(a, ev.Body) {
		return
	}
	c.noteOldClient(a, &ev)
	switch body := ev.Body.(type) {
	case *wire.GetMaps:
		if c.st.admit(&a, ev.Type, body) != nil {
			c.askLeader(a, ev.Type, body) // let the leader decide, because this monitor's copy of the caps may be stale
			return
		}
		c.getMaps(a, body)
	case *wire.Follow:
		if !c.isMonitor(&a) {
			c.fail(a, wire.Denied.Errorf("%v has not authenticated as a monitor", a.entity))
			return
		}
		if c.lead == nil {
			c.fail(a, c.noLeader())
			return
		}
		c.lead.follow(a, body)
	case *wire.Top:
		c.topReport(a, body)
	case *wire.Forward:
		c.forwarded(a, body)
	case *wire.Command:
		a.isReadOnly = isReadOnly(body)
		switch body.Name {
		case tapCommand:
			c.tap(a, body)
		case raftrecord.Command:
			c.inspectRaft(a, body)
		default:
			c.askLeader(a, ev.Type, body)
		}
	case *wire.Boot, *wire.UpThru, *wire.Failure, *wire.Beacon, *wire.Goodbye, *wire.PGTemp, *wire.CutOff, *wire.TicketAsk:
		c.askLeader(a, ev.Type, body)
	default:
		c.fail(a, wire.NoHandler.Errorf("a monitor does not serve %v", ev.Type))
	}
}

// isReadOnly reports whether a command has no effect, not even on the leader's memory.
func isReadOnly(cmd *wire.Command) bool {
	c := commands[cmd.Name]
	if c.query == nil {
		return cmd.Name == raftrecord.Command
	}
	return c.answered == nil || paged.IsLater(cmd)
}

// askLeader handles a request locally if this monitor is the leader, and forwards it to the leader otherwise.
func (c *Core) askLeader(a asker, typ wire.Type, body any) {
	if c.lead != nil {
		c.lead.ask(a, typ, body)
		return
	}
	c.forward(a, typ, body)
}

// ownProof returns the credentials for this monitor's own commands.
func (c *Core) ownProof() *wire.Who {
	if c.cfg.Auth == nil {
		return nil
	}
	own := wire.PublicKey{1} // placeholder; never used for a session
	return &wire.Who{Key: own, Claims: wire.Claims{Entity: c.entity.String(), Key: own}}
}

// noLeader returns the error to send when a request needs the leader and this monitor is not the leader.
func (c *Core) noLeader() *wire.Error {
	if c.leader.IsZero() || c.leader == c.entity {
		return wire.NoQuorum.Errorf("%v does not know which monitor is the leader%s", c.entity, c.slowDisksText())
	}
	return wire.NoQuorum.Errorf("%v is not the leader; %v is", c.entity, c.leader)
}

// forwarded handles a request that another monitor forwarded. It is never forwarded again.
func (c *Core) forwarded(a asker, f *wire.Forward) {
	if a.entity.Kind() != wire.Mon {
		c.fail(a, wire.Denied.Errorf("%v must not forward requests: only monitors do", a.entity))
		return
	}
	if !c.isMonitor(&a) {
		c.fail(a, wire.Denied.Errorf("%v must not forward requests: it has not authenticated as a monitor", a.entity))
		return
	}
	entity, err := wire.ParseEntity(f.Entity)
	body := f.Type.NewBody(0)
	if err != nil || body == nil {
		c.fail(a, wire.Malformed.Errorf("forwarded request: invalid type %d or entity %q", f.Type, f.Entity))
		return
	}
	if err := wire.ParseBody(f.Body, body, false); err != nil {
		c.fail(a, wire.Malformed.Errorf("forwarded %v: %v", f.Type, err))
		return
	}
	origin := asker{req: a.req, entity: entity, key: wire.Asker{GID: f.GID, Request: f.ID}, forwarded: true}
	origin.lacks = osdmap.SupportedFeatures() &^ f.Features
	origin.identify = asksIdentity(body)
	if c.rejectOtherCluster(origin, body) || c.rejectOld(origin, body) {
		return
	}
	if !f.Who.Key.IsZero() {
		origin.who = &f.Who
	}
	if cmd, ok := body.(*wire.Command); ok && cmd.Name == tapCommand {
		c.tap(origin, cmd)
		return
	}
	if c.lead == nil {
		c.fail(a, c.noLeader())
		return
	}
	c.lead.ask(origin, f.Type, body)
}

const forwardTimeout = 10 * time.Second

// forward forwards a request to the leader and relays the reply.
func (c *Core) forward(a asker, typ wire.Type, body any) {
	to, ok := c.monitor(c.leader)
	if !ok || c.leader == c.entity {
		c.fail(a, c.noLeader())
		return
	}
	expect := 0
	a.repeatable = true
	switch body := body.(type) {
	case *wire.Command:
		expect, a.repeatable = paged.PageBytes, commands[body.Name].query != nil
	case *wire.GetMaps:
		expect = mapsync.MaxBytes
	}
	c.passOn(to, a, typ, body, expect, func(ev core.Answered) { c.passBack(a, typ, ev) })
}

// passOn forwards a request to another monitor and invokes the callback with the reply. expect is the maximum size of
// the reply's bulk payload.
func (c *Core) passOn(to core.Dest, a asker, typ wire.Type, body any, expect int, then func(core.Answered)) {
	f := &wire.Forward{Type: typ, Body: wire.AppendBody(nil, body), Entity: a.entity.String(), GID: a.key.GID, ID: a.key.Request}
	f.Features = osdmap.SupportedFeatures() &^ a.lacks
	if a.who != nil {
		f.Who = *a.who
	}
	c.call(core.Call{Send: core.Send{To: to, Class: wire.Control, Type: wire.TypeForward, Body: f}, Expect: expect, Timeout: forwardTimeout}, then)
}

// call sends a request to another monitor and invokes the callback with the reply.
func (c *Core) call(call core.Call, then func(core.Answered)) {
	call.Token, call.Epoch = c.newToken(), c.st.Epoch()
	c.calls[call.Token.N] = then
	c.emit(call)
}

// passBack relays the leader's reply to the original sender. If no reply arrived, a mutating command has an unknown
// outcome; all other requests can simply be retried.
func (c *Core) passBack(a asker, typ wire.Type, ev core.Answered) {
	var refused *wire.Error
	switch {
	case errors.As(ev.Err, &refused):
		c.fail(a, refused)
		return
	case ev.Err != nil && !a.repeatable && !core.NotSent(ev.Err):
		c.fail(a, wire.Lost.Errorf("no reply from the leader, %v: %v", c.leader, ev.Err))
		return
	case ev.Err != nil:
		c.fail(a, wire.NoQuorum.Errorf("the leader, %v, cannot be reached: %v", c.leader, ev.Err))
		return
	}
	f, ok := ev.Body.(*wire.Forwarded)
	body := typ.NewBody(wire.Reply)
	if !ok || wire.ParseBody(f.Body, body, false) != nil {
		c.fail(a, wire.Internal.Errorf("%v sent an invalid reply to %v", ev.From.Entity, typ))
		return
	}
	c.reply(a, body, ev.Bulk)
}

// monitor returns the message destination for a monitor.
func (c *Core) monitor(e wire.Entity) (core.Dest, bool) {
	for _, m := range c.mons() {
		if entityOf(m.Name) == e {
			return destOf(&m), true
		}
	}
	return core.Dest{}, false
}

// mons lists the monitors in the replicated state or, if the state has none yet, in the cluster file. It also includes
// any members of the replicated log that are missing from that list.
func (c *Core) mons() []Mon {
	known := c.st.mons
	if len(known) == 0 {
		known = c.cfg.Mons
	}
	for _, m := range c.members {
		if !hasMon(known, m.Name) {
			// The store lets a joining monitor tell its own unfinished join from another's, which it would remove.
			store, _ := osdmap.ParseUUID(strings.TrimPrefix(m.ID, m.Name+"/"))
			known = append(known[:len(known):len(known)], Mon{Name: m.Name, Store: store, Control: m.Addr})
		}
	}
	return known
}

func hasMon(mons []Mon, name string) bool {
	for i := range mons {
		if mons[i].Name == name {
			return true
		}
	}
	return false
}

// reportToLeader tells the leader that this monitor is alive and which other monitors it can reach.
func (c *Core) reportToLeader() {
	to, ok := c.monitor(c.leader)
	// A joining monitor does not report to the leader. It has the same name as the lost monitor that it replaces, so a
	// report would make the lost monitor appear to be alive.
	if !ok || c.leader == c.entity || (c.cfg.Joins && !c.enrolment.ownMember().Voter) {
		return
	}
	body := &wire.Follow{Name: c.cfg.Name, Epoch: c.st.Epoch(), Clock: c.now.Wall, Term: c.term, Hears: c.ownHeartbeats(), Software: c.cfg.Software}
	body.OldClients = c.served.Report(c.now.Mono)
	body.SlowCommit = wire.Millis(c.slowCommit / time.Millisecond)
	body.ElectionTimeout = wire.Millis(c.cfg.ElectionTimeout / time.Millisecond)
	body.PoolKeys = c.cfg.Auth != nil && c.cfg.Auth.Derive != nil
	c.call(core.Call{Send: core.Send{To: to, Class: wire.Control, Type: wire.TypeFollow, Body: body, Full: true}, Timeout: time.Second},
		func(ev core.Answered) {
			if r, ok := ev.Body.(*wire.Followed); ok {
				c.outdated = r.Outdated
				c.noteDate(r.Date)
			}
		})
}
