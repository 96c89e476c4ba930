package mon

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// pingedMon is another monitor that this one pings. The replicated log only shows whether a majority is connected,
// whereas pinging every pair reveals which link is broken.
type pingedMon struct {
	name       string
	answeredAt time.Duration // time of the last reply, or of the first ping if there was none
	rtt        time.Duration // round-trip time of the last ping; 0 until the first reply
	key        []byte        // prefix of the other monitor's cluster key; empty if it has none
	commit     time.Duration // age of the commit that was in progress at the last reply

	isStray bool         // its state comes from another log
	epoch   osdmap.Epoch // its newest epoch, if that was behind this monitor's in its last reply; otherwise 0
}

// pingMons pings all other monitors, and forgets those that have been removed.
func (c *Core) pingMons() {
	mons := c.mons()
	c.pinged = slices.DeleteFunc(c.pinged, func(p *pingedMon) bool { return !hasMon(mons, p.name) })
	for _, m := range mons {
		to, ok := c.monitor(entityOf(m.Name))
		if !ok || m.Name == c.cfg.Name {
			continue
		}
		i, known := slices.BinarySearchFunc(c.pinged, m.Name, func(p *pingedMon, name string) int { return cmp.Compare(p.name, name) })
		if !known {
			c.pinged = slices.Insert(c.pinged, i, &pingedMon{name: m.Name, answeredAt: c.now.Mono})
		}
		p, sent := c.pinged[i], c.now.Mono
		body := &wire.Ping{Sent: uint64(sent / time.Microsecond)}
		c.call(core.Call{Send: core.Send{To: to, Class: wire.Control, Type: wire.TypePing, Body: body, Full: true}, Timeout: time.Second}, func(a core.Answered) {
			if pong, ok := a.Body.(*wire.Pong); ok {
				p.answeredAt, p.rtt, p.key = c.now.Mono, max(c.now.Mono-sent, 1), pong.Key
				p.commit = time.Duration(pong.Commit) * time.Microsecond
			}
		})
		c.compareState(p, to)
	}
}

// ownHeartbeats returns this monitor's ping results in the form that is reported to the leader.
func (c *Core) ownHeartbeats() []wire.HeardMon {
	var list []wire.HeardMon
	for _, p := range c.pinged {
		list = append(list, wire.HeardMon{
			Name: p.name, RTT: uint32(min(p.rtt/time.Microsecond, 1<<32-1)), Age: wire.Millis(min((c.now.Mono-p.answeredAt)/time.Millisecond, 1<<32-1)),
		})
	}
	return list
}
