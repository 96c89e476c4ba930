package osd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// message executes the script command "from", which delivers a message to the OSD.
func (p *play) message(w []string) {
	who, gid, epoch, what := w[0], w[1], osdmap.Epoch(p.number(w[2])), w[3]
	args := map[string]string{}
	for _, a := range w[4:] {
		k, v, _ := strings.Cut(a, "=")
		args[k] = v
	}
	m := core.Received{From: p.peer(who, gid), Session: session(who, gid), Class: wire.Data, Epoch: epoch, Who: p.tickets[who]}
	target := wire.Target{Object: cmp.Or(args["object"], "a"), Namespace: args["ns"]}
	if pool, ok := p.atlas.newest().Pool(1); ok {
		target.PG = wire.PG(placement.Object{Name: target.Object, Namespace: target.Namespace}.PG(&pool))
	}
	if s, ok := args["pg"]; ok {
		id, err := osdmap.ParsePGID(s)
		if err != nil {
			p.t.Fatal(err)
		}
		target.PG = wire.PG(id)
	}
	var patience wire.Millis
	if s, ok := args["timeout"]; ok {
		patience = wire.Millis(p.duration(s) / time.Millisecond)
	}
	if s, ok := args["bulk"]; ok {
		m.Bulk = make([]byte, p.number(s))
	}
	switch what {
	case "write":
		m.Type, m.Body = wire.TypeWrite, &wire.Write{Target: target, Timeout: patience, Floor: wire.PGVersion{Epoch: epoch},
			Steps: []wire.Step{{Op: wire.StepWriteFull, Length: uint64(len(m.Bulk))}}}
		_, m.Body.(*wire.Write).Resend = args["resend"]
		if _, ok := args["or-set"]; ok {
			m.Body.(*wire.Write).Steps = append(m.Body.(*wire.Write).Steps, wire.Step{Op: wire.StepIsXattr, Name: "a", OrSet: true})
		}
		if _, ok := args["compare"]; ok {
			m.Body.(*wire.Write).Steps = append(m.Body.(*wire.Write).Steps, wire.Step{Op: wire.StepAbsent})
		}
	case "read":
		m.Type, m.Body = wire.TypeRead, &wire.Read{Target: target, Timeout: patience, Steps: []wire.Step{{Op: wire.StepRead}}}
	case "list":
		_, all := args["all"]
		m.Type, m.Body = wire.TypeList, &wire.List{PG: target.PG, Namespace: target.Namespace, All: all}
	case "watch":
		m.Type, m.Body = wire.TypeWatch, &wire.Watch{Target: target}
	case "notify":
		m.Type, m.Body = wire.TypeNotify, &wire.Notify{Target: target}
	case "watchers":
		m.Type, m.Body = wire.TypeWatchers, &wire.Watchers{Target: target}
	case "subwrite":
		m.Type, m.Body = wire.TypeSubWrite, &wire.SubWrite{Target: target}
	case "getmaps":
		m.Type, m.Body = wire.TypeGetMaps, &wire.GetMaps{After: epoch}
	case "stats":
		m.Type, m.Body = wire.TypeCommand, &wire.Command{Name: "osd stats"}
	case "query", "repair":
		m.Type = wire.TypeCommand
		m.Body = &wire.Command{Name: "pg " + what, Args: []wire.Setting{{Name: "pg", Value: osdmap.PGID(target.PG).String()}}}
	case "leases":
		m.Type, m.Body = wire.TypePGLeases, &wire.PGLeases{To: p.gid}
	default:
		p.t.Fatalf("message %q", what)
	}
	_, oneway := args["oneway"]
	if _, asked := args["asked"]; asked || !m.Type.OneWay() && !oneway {
		p.reqs++
		m.Request, m.ID = p.reqs, uint64(p.reqs)
		if id, ok := args["id"]; ok {
			m.ID = uint64(p.number(id))
		}
		p.who[p.reqs] = fmt.Sprintf("%s %s", what, who)
	}
	p.step(m)
}

// from passes the OSD a message from another OSD's current incarnation.
func (p *play) from(id osdmap.OSDID, typ wire.Type, body any) {
	o, _ := p.atlas.newest().OSD(id)
	p.step(core.Received{From: core.Peer{Entity: Entity(id), GID: wire.GID(o.GID)}, Session: uint64(id), Type: typ, Body: body})
}

// peer returns the sender with a name and a gid.
func (p *play) peer(who, gid string) core.Peer {
	e, err := wire.ParseEntity(who)
	if err != nil {
		p.t.Fatal(err)
	}
	return core.Peer{Entity: e, GID: wire.GID(p.number(gid))}
}

// session returns a number for the session of a sender.
func session(who, gid string) uint64 {
	n := uint64(0)
	for _, c := range []byte(who + gid) {
		n = 31*n + uint64(c)
	}
	return n
}
