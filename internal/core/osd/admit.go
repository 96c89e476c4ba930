package osd

import (
	"fmt"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/core/compat"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The table below shows which senders may send each type of message. A sender is authenticated if it has presented a
// ticket, which carries its OSD caps.
//
//	message                              allowed without a ticket          an authenticated sender needs
//	read, list; write                    unless clients must authenticate  r; w, and r if a step compares (19.7)
//	watch, watchers; notify              the same                          r; w
//	get maps, osd stats, config show     the same                          any ticket
//	pg query; osd ops                    the same                          r on the whole pool; r on all pools
//	all other commands                   the same                          allow *
//	maps, reach                          unless daemons must authenticate  to be a daemon
//	between OSDs                         the same                          to be the incarnation that is in the osdmap
//
// checkSender determines whether a sender is authenticated, and so which column of the table applies. beyondCaps and
// commandBeyondCaps then check the required caps. A rejected request has only one side effect: if the sender has a
// newer osdmap, the OSD fetches it, because caps refer to pools by name and a pool may have been renamed.

// gate decides which senders are served and what they may do. It also counts each client's operations and rejections.
type gate struct {
	*env
	keys  keys
	usage usage
	old   compat.Clients
}

// admit reports whether a message's sender may be served. If not, it rejects the message.
func (g *gate) admit(m *core.Received) bool {
	err := g.checkSender(m)
	if err == nil && m.TooOld != nil {
		err = compat.Rejection(m.TooOld)
	}
	if err == nil && m.Lacks != 0 {
		err = g.checkFeatures(m)
	}
	if err == nil {
		return true
	}
	if err.Keys {
		g.usage.refusals.add(denial{reason: "must have a key"}, 1)
	}
	g.fail(m.Request, err)
	return false
}

// checkFeatures returns an error if the sender lacks a feature that the osdmap requires (protocol 20.4). It also
// records admitted clients that would be locked out if another feature were enabled later.
func (g *gate) checkFeatures(m *core.Received) *wire.Error {
	err := compat.Check(m.From.Entity, m.Lacks, g.cur.Map().Requires())
	if err == nil {
		g.old.Note(m, g.now.Mono)
	}
	return err
}

// checkSender returns an error if the sender is required to authenticate but has not, or if its ticket is no longer
// valid.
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
		return nil // an OSD that is up may keep using an expired ticket; revoking its key marks it down
	case k.awaited:
		return wire.Busy.Errorf("%v has just started and is waiting for a monitor to tell it which keys are valid", g.cfg.ID)
	case !m.Who.HasTicket():
		return wire.WantsKey(m.From.Entity)
	}
	return k.check(m.Who)
}

// beyondCaps describes the part of a client operation that the client's caps do not permit, or returns "" if it is
// allowed. The result does not depend on whether the object exists (protocol 19.1).
func (g *gate) beyondCaps(m *core.Received) string {
	if !m.Who.HasTicket() {
		return "" // checkSender has already admitted this unauthenticated sender
	}
	id, need, scope := needsOf(m.Body)
	pool, ok := g.cur.Map().Pool(id.Pool)
	scope.Pool = pool.Name
	if !ok || m.Who.OSD.AllowsOSD(need, &scope) {
		return "" // if there is no such pool, checkTarget rejects the operation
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

// needsOf returns a client operation's PG and the permissions that it requires. The scope's pool name is left empty.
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
	case *wire.Watch, *wire.Watchers:
		on := wire.WatchTarget(b)
		return osdmap.PGID(on.PG), caps.Read, scopeOf(on)
	case *wire.Notify:
		return osdmap.PGID(b.PG), caps.Write, scopeOf(&b.Target)
	case *wire.List:
		s := caps.Scope{Namespace: b.Namespace, Namespaces: b.All, Everything: true}
		if of, ok := wire.NamespaceOfPieces(b.Namespace); ok {
			s.Namespace = of
		}
		return osdmap.PGID(b.PG), caps.Read, s
	}
	panic(fmt.Sprintf("osd: needsOf: %T", body))
}

// setInsteadOfComparing turns the comparisons of a write that have OrSet into plain assignments, and reports whether
// there were any. It is for senders that may not read: the outcome then no longer depends on the attribute (19.7).
func setInsteadOfComparing(body any) (changed bool) {
	w, ok := body.(*wire.Write)
	if !ok {
		return false
	}
	for i := range w.Steps {
		if s := &w.Steps[i]; s.Op == wire.StepIsXattr && s.OrSet {
			s.Op, s.OrSet, changed = wire.StepSetXattr, false, true
		}
	}
	return changed
}

// scopeOf returns the scope against which an operation's permissions are checked. A chunk of a large object has the
// same scope as that object.
func scopeOf(t *wire.Target) caps.Scope {
	if p, ok := wire.PieceOf(t.Namespace, t.Object); ok {
		return caps.Scope{Namespace: p.Namespace, Object: p.Object}
	}
	return caps.Scope{Namespace: t.Namespace, Object: t.Object}
}

// commandBeyondCaps is like beyondCaps, but for a command.
func (g *gate) commandBeyondCaps(m *core.Received, cmd *wire.Command) string {
	if !m.Who.HasTicket() || m.Who.OSD.IsAdmin() {
		return ""
	}
	switch cmd.Name {
	case "osd stats", "config show":
		return ""
	case "osd ops": // requires read access to every pool, because the output can name objects in any pool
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
		return "" // if there is no such PG, pgCommand rejects the command
	}
	return `use commands that need the osd caps "allow *"`
}

// noAccess rejects a request that the sender's caps do not permit.
func (g *gate) noAccess(m *core.Received, what string) {
	text := "it has no osd caps"
	if has := m.Who.OSD.String(); has != "" {
		text = fmt.Sprintf("its osd caps are %q", has)
	}
	g.usage.refusals.add(denial{m.Who.Claims.Entity, m.Who.Claims.Login, "may not " + what}, 1)
	g.fail(m.Request, wire.NoAccess.Errorf("%v may not %s: %s", m.From.Entity, what, text))
}
