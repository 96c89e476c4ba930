package osd

import (
	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// fromWatcher passes a watch, a notify or a request for watchers to its PG. These requests wait for other clients by
// design, so they are not tracked in ops: they are never slow operations and do not make the OSD busy (protocol 24.7).
func (c *Core) fromWatcher(m core.Received, on *wire.Target) {
	if id := osdmap.PGID(on.PG); c.admitClient(&m, id, on) {
		c.gate.countUse(&m, id.Pool)
		c.give(c.pgs.get(id), m)
	}
}
