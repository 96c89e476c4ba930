package mon

import (
	"errors"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

const transferCommand = "mon transfer"

// transfer transfers leadership to another monitor. Afterward this monitor could not store a reply, so it first stores
// the name of its successor instead. That keeps a resend from moving the leadership again.
func (ms *membership) transfer(a asker, given args) {
	name := strings.TrimPrefix(given.text("name"), "mon.")
	to, err := ms.transferTarget(name)
	if err != nil {
		ms.reject(a, given.cmd, err)
		return
	}
	if to.Name != ms.c.cfg.Name {
		ms.lead.closeAudit() // its lines are committed no later than the note
	}
	note := &command{inDoubt: true, change: func(*view, *draft, args) (outcome, error) {
		return outcome{text: to.Name, unchanged: true}, nil
	}}
	proceed := func(askers []asker) { ms.c.handOver(askers, given.cmd, to, name) }
	ms.lead.enqueue(&change{askers: []asker{a}, key: a.key, command: note, cmd: given.cmd, proceed: proceed}, urgent)
}

// transferTarget returns the member with a name, or the best successor if the name is empty.
func (ms *membership) transferTarget(name string) (core.Member, error) {
	if name == "" {
		next, ok := successor(ms.lead.view())
		if !ok {
			return next, errors.New("no other responding monitor could take over")
		}
		return next, nil
	}
	i := slices.IndexFunc(ms.c.members, func(m core.Member) bool { return m.Name == name })
	if i < 0 {
		return core.Member{}, notFound("mon.%s is not a member", name)
	}
	return ms.c.members[i], nil
}

// handOver asks the replicated log for a new leader. wanted is the name that the command gave, if any.
func (c *Core) handOver(askers []asker, cmd *wire.Command, to core.Member, wanted string) {
	if to.Name == c.cfg.Name {
		for _, a := range askers {
			c.reply(a, &wire.CommandReply{Text: "mon." + to.Name + " is already the leader", Epoch: c.st.Epoch()}, nil)
		}
		return
	}
	c.changeMembers(core.ChangeMembers{Action: core.TransferTo, Member: to}, func(p core.Proposed) {
		for _, a := range askers {
			if p.Outcome == core.Committed {
				c.awaitLeader(a, cmd, wanted)
			} else {
				c.fail(a, outcomeError(cmd, p))
			}
		}
	})
}

// repeatTransfer replies to the resend of a command that has already started a transfer to the named monitor.
func (c *Core) repeatTransfer(a asker, cmd *wire.Command, to string) {
	if to != c.cfg.Name {
		c.fail(a, wire.Internal.Errorf("%s: a transfer to mon.%s was started, but %v is the leader; repeat the command",
			cmd.Name, to, c.entity))
		return
	}
	c.reply(a, &wire.CommandReply{Text: "mon." + to + " is now the leader", Epoch: c.st.Epoch()}, nil)
}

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
		case h.to != "" && leader != "mon."+h.to: // not a rejection, because this monitor has stepped down
			c.fail(h.asker, wire.Internal.Errorf("%s: %s is now the leader, not mon.%s; repeat the command", h.cmd.Name, leader, h.to))
		default:
			c.reply(h.asker, &wire.CommandReply{Text: leader + " is now the leader", Epoch: c.st.Epoch()}, nil)
		}
	}
}
