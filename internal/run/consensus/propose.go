package consensus

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
)

// proposal is a command or barrier that is queued for raft.
type proposal struct {
	command []byte
	barrier bool
	end     func(core.Proposed) // called with the result; must set the result's Token
}

// Errors for rejected proposals.
var (
	ErrNotLeader = errors.New("this monitor is not the leader")
	ErrBusy      = errors.New("too many proposals are in flight")
	ErrStopped   = errors.New("the log is closed")
)

// enqueueTimeout is how long a proposal may wait for raft's main loop to accept it. The wait must be bounded because
// the loop blocks while the disk is hung.
const enqueueTimeout = time.Second

// Do executes a Propose, Barrier or ChangeMembers effect without blocking. The result is delivered later as a Proposed
// event.
func (n *Node) Do(ef core.Effect) {
	switch ef := ef.(type) {
	case core.Propose:
		n.start(proposal{command: ef.Command, end: func(p core.Proposed) {
			p.Token = ef.Token
			n.queue.put(p)
		}})
	case core.Barrier:
		n.joinBarrier(ef.Token)
	case core.ChangeMembers:
		n.startChange(ef)
	default:
		panic(fmt.Sprintf("consensus: Do: unknown effect %T", ef))
	}
}

// start accepts or rejects a proposal.
func (n *Node) start(p proposal) {
	if len(p.command) > MaxCommand {
		p.end(refused(fmt.Errorf("the command has %d bytes, at most %d are allowed", len(p.command), MaxCommand)))
		return
	}
	n.mu.Lock()
	err := n.accept()
	if err == nil {
		n.proposals <- p // never blocks, because the channel has room for all accepted proposals
	}
	n.mu.Unlock()
	if err != nil {
		p.end(refused(err))
	}
}

func refused(err error) core.Proposed { return core.Proposed{Outcome: core.Refused, Err: err} }

// accept admits one more proposal or membership change, or returns an error. The caller must call release when the
// proposal or change completes. n.mu must be held.
func (n *Node) accept() error {
	switch {
	case n.ended:
		return ErrStopped
	case n.hung():
		return errHung
	case n.pending >= n.cfg.Pending:
		return ErrBusy
	}
	n.pending++
	return nil
}

func (n *Node) release() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pending--
	if n.ended && n.pending == 0 {
		close(n.idle)
	}
}

// refuseNew stops the node from admitting further proposals and membership changes. It returns a channel that is closed
// once those already admitted have completed.
func (n *Node) refuseNew() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ended = true
	n.idle = make(chan struct{})
	if n.pending == 0 {
		close(n.idle)
	}
	return n.idle
}

// propose passes proposals to raft, in order.
func (n *Node) propose() {
	for {
		select {
		case p := <-n.proposals:
			n.submit(p)
		case <-n.stopping:
			n.refuseWaiting()
			return
		}
	}
}

func (n *Node) refuseWaiting() {
	for {
		select {
		case p := <-n.proposals:
			p.end(refused(ErrStopped))
			n.release()
		default:
			return
		}
	}
}

func (n *Node) submit(p proposal) {
	var f raft.Future
	if p.barrier {
		f = n.raft.Barrier(enqueueTimeout)
	} else {
		f = n.raft.Apply(p.command, enqueueTimeout)
	}
	go func() {
		p.end(outcome(f))
		n.release()
	}()
}

// outcome waits for the result of a proposal. Raft reports the result only after the state machine has applied the
// command, so the Applied event is already queued by then.
func outcome(f raft.Future) core.Proposed {
	err := f.Error()
	if err != nil {
		return core.Proposed{Outcome: outcomeOf(err), Err: ownError(err)}
	}
	p := core.Proposed{Outcome: core.Committed}
	if a, ok := f.(raft.ApplyFuture); ok {
		p.Index = a.Index()
		if r, ok := a.Response().(result); ok {
			p.Result = r.value
		}
	}
	return p
}

// outcomeOf maps a raft error to a proposal's outcome (protocol 14.4).
func outcomeOf(err error) core.Outcome {
	for _, definite := range []error{raft.ErrNotLeader, raft.ErrEnqueueTimeout, raft.ErrLeadershipTransferInProgress} {
		if errors.Is(err, definite) {
			return core.Refused
		}
	}
	return core.Unknown
}

// ownError translates a raft error into this package's equivalent.
func ownError(err error) error {
	if errors.Is(err, raft.ErrNotLeader) {
		return ErrNotLeader
	}
	return err
}
