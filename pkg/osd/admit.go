package osd

import (
	"fmt"

	"zeph/pkg/caps"
	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// What a sender may send. A sender is proven if it has shown a ticket, which has its caps at OSDs.
//
//	message                              a sender without a ticket may     a proven sender needs
//	read, list; write                    unless clients must have keys     r; w, and r if a step compares
//	get maps, osd stats, config show     the same                          any ticket
//	pg query; osd ops                    the same                          r on the whole pool; r on all pools
//	all other commands                   the same                          allow *
//	maps, reach                          unless daemons must have keys     to be a daemon
//	between OSDs                         the same                          to be that OSD, in the run that the osdmap has
//
// checkSender decides by the columns, beyondCaps and commandBeyondCaps by the rows. A request that is refused has no other effect
// than that the OSD asks for a newer osdmap, if the sender has one: a pool may have got another name.

// gate decides which senders are served, and what they may do. It counts what clients did and were refused.
type gate struct {
	*env
	keys  keys
	usage usage
}

// admit reports whether the sender of a message is served. If not, it refuses the message.
func (g *gate) admit(m *core.Received) bool {
	err := g.checkSender(m)
	if err == nil {
		return true
	}
	if err.Keys {
		g.usage.refusals.add(denial{reason: "must have a key"}, 1)
	}
	g.fail(m.Request, err)
	return false
}

// checkSender returns an error if a sender must prove who it is and has not, or if its ticket is not valid any more.
func (g *gate) checkSender(m *core.Received) *wire.Error {
	k := &g.keys
	if m.Who == nil && !k.inUse {
		return nil
	}
	kind := m.From.Entity.Kind()
	id, isOSD := osdOf(m.From.Entity)
	switch {
	case !m.Who.HasTicket() && !k.demands(kind):
		return nil
	case isOSD && m.Who.HasTicket() && g.present(id, m.From.GID):
		return nil // its sessions may last longer than its ticket; if it loses its key, the monitors mark it down
	case k.awaited:
		return wire.Busy.Errorf("%v has just started, and waits for a monitor to tell which keys are valid", g.cfg.ID)
	case !m.Who.HasTicket():
		return wire.WantsKey(m.From.Entity)
	}
	return k.check(m.Who)
}

// beyondCaps returns what a client's operation does that its caps do not permit; "" if they permit it. The answer is the same
// whether the object exists or not (protocol 19.1).
func (g *gate) beyondCaps(m *core.Received) string {
	if !m.Who.HasTicket() {
		return "" // checkSender has admitted it
	}
	id, need, scope := needsOf(m.Body)
	pool, ok := g.cur.Map().Pool(id.Pool)
	if scope.Pool = pool.Name; !ok || m.Who.OSD.AllowsOSD(need, &scope) {
		return "" // if there is no such pool, checkTarget refuses the operation
	}
	switch {
	case scope.Everything:
		return "list the objects of pool " + pool.Name
	case need == caps.Read:
		return "read from pool " + pool.Name
	case !m.Who.OSD.AllowsOSD(caps.Write, &scope):
		return "write to pool " + pool.Name
	}
	return "read and write in one request in pool " + pool.Name
}

// needsOf returns the PG of a client's operation, and the permissions that it needs. The scope lacks the name of the pool.
func needsOf(body any) (osdmap.PGID, caps.Perm, caps.Scope) {
	switch b := body.(type) {
	case *wire.Read:
		return osdmap.PGID(b.PG), caps.Read, scopeOf(&b.Target)
	case *wire.Write:
		need := caps.Write
		for i := range b.Steps {
			if b.Steps[i].Op.Compares() {
				need |= caps.Read
			}
		}
		return osdmap.PGID(b.PG), need, scopeOf(&b.Target)
	case *wire.List:
		s := caps.Scope{Namespace: b.Namespace, Namespaces: b.All, Everything: true}
		if of, ok := wire.NamespaceOfPieces(b.Namespace); ok {
			s.Namespace = of
		}
		return osdmap.PGID(b.PG), caps.Read, s
	}
	panic(fmt.Sprintf("osd: needsOf: %T", body))
}

// scopeOf returns the object whose permissions an operation needs. For a piece that is the large object which it belongs to.
func scopeOf(t *wire.Target) caps.Scope {
	if p, ok := wire.PieceOf(t.Namespace, t.Object); ok {
		return caps.Scope{Namespace: p.Namespace, Object: p.Object}
	}
	return caps.Scope{Namespace: t.Namespace, Object: t.Object}
}

// commandBeyondCaps is like beyondCaps, for a command.
func (g *gate) commandBeyondCaps(m *core.Received, cmd *wire.Command) string {
	if !m.Who.HasTicket() || m.Who.OSD.IsAdmin() {
		return ""
	}
	switch cmd.Name {
	case "osd stats", "config show":
		return ""
	case "osd ops": // it names objects of all pools
		for pool := range g.cur.Map().Pools() {
			if !m.Who.OSD.AllowsPool(caps.Read, pool.Name) {
				return "read all of pool " + pool.Name
			}
		}
		return ""
	case "pg query":
		arg, _ := cmd.Arg("pg")
		id, err := osdmap.ParsePGID(arg)
		if pool, ok := g.cur.Map().Pool(id.Pool); err == nil && ok && !m.Who.OSD.AllowsPool(caps.Read, pool.Name) {
			return "read all of pool " + pool.Name
		}
		return "" // if there is no such PG, pgCommand refuses the command
	}
	return `use commands that need the osd caps "allow *"`
}

// noAccess refuses a request because of the sender's caps.
func (g *gate) noAccess(m *core.Received, what string) {
	text := "it has no osd caps"
	if has := m.Who.OSD.String(); has != "" {
		text = fmt.Sprintf("its osd caps are %q", has)
	}
	g.usage.refusals.add(denial{m.Who.Claims.Entity, m.Who.Claims.Login, "may not " + what}, 1)
	g.fail(m.Request, wire.NoAccess.Errorf("%v may not %s: %s", m.From.Entity, what, text))
}
