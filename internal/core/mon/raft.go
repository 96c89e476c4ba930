package mon

import (
	"zeph/internal/core"
	"zeph/pkg/wire"
)

// inspectRaft serves raftrecord.Command. It needs no leader, because it matters most when there is none: the caps are
// checked against this monitor's own state, and the reply describes only this monitor. A client asks each monitor
// directly, so the command is never forwarded.
func (c *Core) inspectRaft(a asker, cmd *wire.Command) {
	if c.cfg.Auth != nil && c.st.version == 0 {
		c.fail(a, wire.Busy.Errorf("%v cannot check caps yet, because it has not received the cluster's state", c.entity))
		return
	}
	if err := c.st.admit(&a, wire.TypeCommand, cmd); err != nil {
		c.fail(a, err)
		return
	}
	if len(cmd.Args) > 0 {
		c.fail(a, wire.Malformed.Errorf("%s: unknown argument %q; the command takes none", cmd.Name, cmd.Args[0].Name))
		return
	}
	c.emit(core.InspectLog{Token: c.relayTo(a)})
}

// relayTo returns the token for an effect whose result is the reply to a request.
func (c *Core) relayTo(a asker) core.Token {
	t := c.newToken()
	c.calls[t.N] = func(ev core.Answered) {
		if ev.Err != nil {
			c.fail(a, wire.Denied.Errorf("%v", ev.Err))
			return
		}
		c.reply(a, ev.Body, ev.Bulk)
	}
	return t
}
