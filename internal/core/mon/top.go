package mon

import (
	"fmt"

	"zeph/internal/core/caps"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/top"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The default and maximum number of entries in each list that "top" returns.
const defaultTopLimit, maxTopLimit = 20, 1000

// liveStats is the leader's state for the "top" command.
type liveStats struct {
	board top.Board
	addr  string // see Config.Reports
}

// reportTo returns the endpoint to which OSDs should push their reports, or the zero value if this monitor has no
// reports endpoint.
func (c *Core) reportTo() wire.ReportTo {
	if c.cfg.Reports == "" {
		return wire.ReportTo{}
	}
	return wire.ReportTo{Mon: c.entity.String(), Addr: c.cfg.Reports, Clock: uint64(c.now.Mono.Milliseconds())}
}

// topReport stores an OSD's report if the sender is authorized to send that OSD's beacons (protocol 26.3), and drops it
// otherwise. A follower drops all reports, because the OSD will learn of the new leader from the reply to its next
// beacon.
func (c *Core) topReport(a asker, t *wire.Top) {
	n, isOSD := a.entity.Number(wire.OSD)
	id := osdmap.OSDID(n)
	if c.lead == nil || c.st.m == nil || !isOSD || !softstate.IsUp(c.st.m, id, a.key.GID) {
		return
	}
	if c.st.admit(&a, wire.TypeTop, t) == nil {
		c.lead.live.board.Add(c.now.Mono, id, a.key.GID, t)
	}
}

func topQuery(v *view, a args) (any, error) {
	if v.live.addr == "" {
		return nil, fmt.Errorf("the leader, mon.%s, has no reports endpoint; start it with --listen reports=ENDPOINT",
			v.Self.Name)
	}
	limit, err := a.number("limit", defaultTopLimit)
	if err != nil {
		return nil, err
	}
	if limit < 1 || limit > maxTopLimit {
		return nil, fmt.Errorf("limit %d: expected 1 to %d", limit, maxTopLimit)
	}
	q := &top.Query{Map: v.Map, Limit: int(limit), Caller: a.from.name(), Caps: caps.Admin(), Addr: v.live.addr}
	// An unauthenticated caller keeps the admin caps, because it reaches this point only if the cluster lets it list
	// every object.
	if id := v.st.identify(a.from.entity, a.from.who); id.proof != proofNone {
		q.Caps = id.osd
	}
	if a.text("name") != "" {
		pool, err := a.pool(v.Map)
		if err != nil {
			return nil, err
		}
		q.Pool = pool.ID
	}
	return v.live.board.Top(v.Now.Mono, q), nil
}
