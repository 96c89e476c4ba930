package consensus

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
)

// changeTimeout is how long a membership change waits for the previous change.
const changeTimeout = 5 * time.Second

func (n *Node) startChange(c core.ChangeMembers) {
	n.mu.Lock()
	err := n.accept()
	if err == nil {
		if c.Action != core.AddMember {
			n.urgentChanges.Add(1)
		}
		n.changes <- c // never blocks, because the channel has room for all accepted changes
	}
	n.mu.Unlock()
	if err != nil {
		n.endChange(c, refused(err))
	}
}

func (n *Node) endChange(c core.ChangeMembers, p core.Proposed) {
	p.Token = c.Token
	n.queue.put(p)
}

// change executes membership changes one at a time.
func (n *Node) change() {
	for {
		select {
		case c := <-n.changes:
			n.endChange(c, n.makeChange(c))
			n.release()
		case <-n.stopping:
			for {
				select {
				case c := <-n.changes:
					n.endChange(c, refused(ErrStopped))
					n.release()
				default:
					return
				}
			}
		}
	}
}

func (n *Node) makeChange(c core.ChangeMembers) core.Proposed {
	if c.Action != core.AddMember {
		n.urgentChanges.Add(-1)
	}
	id := raft.ServerID(c.Member.ID)
	switch c.Action {
	case core.AddMember:
		return n.add(id, raft.ServerAddress(c.Member.Addr), c.Member.Voter)
	case core.RemoveMember:
		return n.remove(id)
	case core.TransferTo:
		return n.transfer(id)
	}
	return refused(fmt.Errorf("unknown change %d", c.Action))
}

// changeResult waits for one step of a membership change and returns its result.
func changeResult(f raft.IndexFuture) core.Proposed {
	err := f.Error()
	switch {
	case err == nil:
		return core.Proposed{Outcome: core.Committed, Index: f.Index()}
	// raft assigned no index, so the change never entered the log
	case f.Index() == 0 && !errors.Is(err, raft.ErrRaftShutdown):
		return refused(ownError(err))
	}
	return core.Proposed{Outcome: core.Unknown, Err: err}
}

// laterStep converts the result of a step that follows a committed one into the result of the whole change, which can no
// longer be reported as having had no effect. Both kinds of change pass through the state of a non-voter.
func laterStep(id raft.ServerID, p core.Proposed) core.Proposed {
	if p.Outcome == core.Refused {
		p.Outcome = core.Unknown
		p.Err = fmt.Errorf("mon.%s may be left as a member without a vote: %w", nameOf(string(id)), p.Err)
	}
	return p
}

// add adds a member, which gets its vote only once it has caught up. A member that needs longer than joinTimeout stays
// without a vote and keeps copying the log, until the change is repeated, on this leader or a later one.
func (n *Node) add(id raft.ServerID, addr raft.ServerAddress, voter bool) core.Proposed {
	if id == "" || addr == "" || entityOf(string(id)).IsZero() || len(id)+len(addr) >= maxName {
		return refused(fmt.Errorf("member %q at %q: expected an id such as NAME/STORE, and an address", id, addr))
	}
	s, known := n.server(id)
	if !known || s.Suffrage != raft.Voter || s.Address != addr {
		if n.raft.State() != raft.Leader {
			return refused(ErrNotLeader)
		}
		if string(id) != n.cfg.id() || string(addr) != n.cfg.Addr { // the local member needs no identity check
			if err := n.transport.identify(id, addr); err != nil {
				return refused(err)
			}
		}
	}
	if known && s.Suffrage == raft.Voter && voter {
		if n.addrInUse(id, addr) {
			// Keep the old address, because raft requires addresses to be unique. If members have swapped addresses,
			// calls still reach them, because the Caller looks up a member by its id.
			return core.Proposed{Outcome: core.Committed}
		}
		return changeResult(n.raft.AddVoter(id, addr, 0, changeTimeout)) // updates the voter's address
	}
	isAsBefore := known && s.Address == addr
	if !isAsBefore || !voter {
		p := changeResult(n.raft.AddNonvoter(id, addr, 0, changeTimeout))
		if p.Outcome != core.Committed || !voter {
			return p
		}
	}
	if n.awaitCatchUp(id) {
		return laterStep(id, changeResult(n.raft.AddVoter(id, addr, 0, changeTimeout)))
	}
	if n.transport.answeredWithin(id, joinTimeout) {
		err := fmt.Errorf("mon.%s gets its vote when it has copied the log, and has %d of %d entries so far",
			nameOf(string(id)), n.transport.matchOf(id).index, n.raft.LastIndex())
		return core.Proposed{Outcome: core.Unknown, Err: err}
	}
	silent := refused(fmt.Errorf("mon.%s stopped responding at %s", nameOf(string(id)), addr))
	if !known {
		isAsBefore = changeResult(n.raft.RemoveServer(id, 0, changeTimeout)).Outcome == core.Committed
	}
	if isAsBefore {
		return silent
	}
	return laterStep(id, silent)
}

// addrInUse reports whether a member other than id already uses addr.
func (n *Node) addrInUse(id raft.ServerID, addr raft.ServerAddress) bool {
	return slices.ContainsFunc(n.raft.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.Address == addr && s.ID != id })
}

// remove removes a member in two steps, first demoting it to a non-voter. The leader removes itself in one step,
// because once demoted it would step down and could not take the second step.
func (n *Node) remove(id raft.ServerID) core.Proposed {
	s, known := n.server(id)
	if !known {
		return refused(fmt.Errorf("%s is not a member", id))
	}
	if s.Suffrage == raft.Voter && string(id) != n.cfg.id() {
		if p := changeResult(n.raft.DemoteVoter(id, 0, changeTimeout)); p.Outcome != core.Committed {
			return p
		}
		return laterStep(id, changeResult(n.raft.RemoveServer(id, 0, changeTimeout)))
	}
	return changeResult(n.raft.RemoveServer(id, 0, changeTimeout))
}

func (n *Node) server(id raft.ServerID) (raft.Server, bool) {
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.ID == id {
			return s, true
		}
	}
	return raft.Server{}, false
}

// successor returns a voter that has replied recently, or "".
func (n *Node) successor() raft.ServerID {
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter && string(s.ID) != n.cfg.id() && n.transport.answeredWithin(s.ID, n.cfg.ElectionTimeout) {
			return s.ID
		}
	}
	return ""
}

// transfer hands leadership to member id, or to any other voter if id is empty. The target must have replied recently,
// because raft would wait for an unresponsive target and accept no proposals in the meantime.
func (n *Node) transfer(id raft.ServerID) core.Proposed {
	if id == "" {
		id = n.successor()
	}
	s, known := n.server(id)
	switch {
	case n.raft.State() != raft.Leader:
		return refused(ErrNotLeader)
	case string(id) == n.cfg.id():
		return core.Proposed{Outcome: core.Committed} // this member is already the leader
	case !known || s.Suffrage != raft.Voter:
		return refused(fmt.Errorf("%s is not a voting member", id))
	case !n.transport.answeredWithin(id, n.cfg.ElectionTimeout):
		return refused(fmt.Errorf("%s is not responding", id))
	}
	if err := n.raft.LeadershipTransferToServer(s.ID, s.Address).Error(); err != nil {
		// the target may have received the request despite the error
		return core.Proposed{Outcome: core.Unknown, Err: err}
	}
	return core.Proposed{Outcome: core.Committed}
}
