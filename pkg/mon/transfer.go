package mon

import (
	"time"

	"zeph/pkg/wire"
)

// transfer is a leadership transfer whose reply is still pending. The replicated log only reports that this monitor has
// stepped down; the new leader becomes known shortly afterwards, and may not be the requested one.
type transfer struct {
	asker
	cmd   *wire.Command
	to    string // requested leader; empty for any
	until time.Duration
}

// electionWait is how long a transfer waits for the new leader to become known.
const electionWait = 5 * time.Second

// awaitLeader replies to a transfer as soon as the new leader is known.
func (c *Core) awaitLeader(a asker, cmd *wire.Command, to string) {
	c.transfers = append(c.transfers, transfer{a, cmd, to, c.now.Mono + electionWait})
	if c.lead == nil {
		c.answerTransfers()
	}
}

// answerTransfers replies to the waiting transfers if the new leader is known, or if they have timed out.
func (c *Core) answerTransfers() {
	waiting := c.transfers
	c.transfers = nil
	for _, h := range waiting {
		leader := c.leader.String()
		switch {
		case c.leader.IsZero() && c.now.After(h.until):
			c.fail(h.asker, wire.Lost.Errorf("%s: this monitor is no longer the leader, and the new one is not known yet; check zeph mon ls", h.cmd.Name))
		case c.leader.IsZero():
			c.transfers = append(c.transfers, h)
		case h.to != "" && leader != "mon."+h.to:
			c.fail(h.asker, wire.Denied.Errorf("%s: %s is now the leader, not mon.%s; repeat the command", h.cmd.Name, leader, h.to))
		default:
			c.reply(h.asker, &wire.CommandReply{Text: leader + " is now the leader", Epoch: c.st.Epoch()}, nil)
		}
	}
}
