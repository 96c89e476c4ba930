package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// ErrEmptied is returned by Run if this member's directory is new but the other members report that the log already
// exists. This means that the member's previous directory has been lost, along with the record of its votes. The
// monitor can rejoin the log as a different member (see Renew).
var ErrEmptied = errors.New("the cluster already exists, and this directory is new")

// askInterval is how often a new member queries each of the others, and askTimeout is how long it waits for a reply.
const (
	askInterval = 100 * time.Millisecond
	askTimeout  = time.Second

	firstReminder    = 3 * time.Second  // time before the first log line about missing replies
	reminderInterval = 30 * time.Second // interval between later reminders
)

// confirmNewLog waits until a member with a new directory is allowed to vote (protocol 14.11). It returns immediately
// if the directory is not new.
func (n *Node) confirmNewLog(ctx context.Context) error {
	own, err := n.origin()
	if err != nil || own.status != statusNew || own.directory == (dirID{}) {
		return err
	}
	n.fsm.begin() // publish the empty state, since no entries arrive until the member may vote
	var first raft.Log
	if err := n.store.GetLog(1, &first); err != nil {
		return err
	}
	c, err := decodeConfiguration(first.Data)
	if err != nil {
		return fmt.Errorf("%w: entry 1: %w", ErrDamaged, err)
	}
	vouched, err := n.store.GetUint64(keyVouched)
	if err != nil {
		return err
	}
	founders, err := n.askFounders(ctx, c, own.directory, vouched == 1)
	if err != nil {
		return err
	}
	return n.store.Set(keyOrigin, (&origin{status: statusMember, directory: own.directory, founders: founders}).encode())
}

// originAnswer is another member's reply to an originRequest.
type originAnswer struct {
	from   raft.ServerID
	origin origin
	err    error
}

// askFounders queries the other members of the initial configuration until it can tell whether the log is new. It
// returns the directory ids that it has learned for the founders (the log's initial members). vouched is true for
// directories created by MakeVouched.
func (n *Node) askFounders(ctx context.Context, c raft.Configuration, own dirID, vouched bool) ([]dirID, error) {
	ctx, stop := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer stop()
	answers := make(chan originAnswer)
	for _, s := range c.Servers {
		if string(s.ID) != n.cfg.id() {
			asking.Go(func() { n.keepAsking(ctx, s, answers) })
		}
	}
	q := inquiry{ownDir: own, others: make(map[raft.ServerID]originAnswer), size: len(c.Servers)}
	remind := time.NewTimer(firstReminder)
	defer remind.Stop()
	for {
		if founders, err := q.verdict(); founders != nil || err != nil {
			return founders, err
		}
		select {
		case a := <-answers:
			q.others[a.from] = a
		case <-remind.C:
			remind.Reset(reminderInterval)
			q.majorityIsEnough = vouched
			if vouched && q.isNew() {
				continue
			}
			n.cfg.Log.Warn("this monitor's directory is new; waiting for the other monitors to find out whether the cluster is new too", "missing", q.missing())
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (n *Node) keepAsking(ctx context.Context, s raft.Server, answers chan<- originAnswer) {
	for {
		o, err := n.transport.originOf(s.ID, s.Address)
		select {
		case answers <- originAnswer{s.ID, o, err}:
		case <-ctx.Done():
			return
		}
		select {
		case <-time.After(askInterval):
		case <-ctx.Done():
			return
		}
	}
}

// inquiry collects the latest reply from each other member.
type inquiry struct {
	ownDir dirID
	others map[raft.ServerID]originAnswer
	size   int // size of the initial configuration, including this member

	// majorityIsEnough allows a majority of the initial members, rather than all of them, to establish that the log is
	// new. It is set for MakeVouched directories once the other members have had time to reply.
	majorityIsEnough bool
}

// isNew reports whether the log is new: enough other members have reported that their directories are new too, and none
// has reported that it may have voted.
func (q *inquiry) isNew() bool {
	n := len(q.withStatus(statusNew))
	allAreNew := n == q.size-1
	mostAreNew := 1+n > q.size/2 && len(q.withStatus(statusMember)) == 0
	return allAreNew || (q.majorityIsEnough && mostAreNew)
}

// verdict decides whether this member is a founder, that is, one of the log's initial members. If so, it returns the
// directory ids of all founders, and if not, it returns ErrEmptied. If both results are nil, more replies are needed.
func (q *inquiry) verdict() ([]dirID, error) {
	founders := []dirID{q.ownDir}
	exists := false
	for _, o := range q.others {
		if o.err != nil || o.origin.status != statusMember {
			continue
		}
		if o.origin.founds(q.ownDir) {
			return o.origin.founders, nil
		}
		exists = true
	}
	switch {
	case q.isNew():
		for _, o := range q.others {
			if o.err == nil && o.origin.status == statusNew {
				founders = append(founders, o.origin.directory)
			}
		}
		return founders, nil
	// Require replies from all other members, because one that has not replied might still recognize this member as a
	// founder.
	case exists && len(q.others) == q.size-1:
		return nil, fmt.Errorf("%w (%s)", ErrEmptied, q.summary())
	}
	return nil, nil
}

// withStatus returns the names of the other members that replied with status s.
func (q *inquiry) withStatus(s status) (names []string) {
	for id, o := range q.others {
		if o.err == nil && o.origin.status == s {
			names = append(names, "mon."+nameOf(string(id)))
		}
	}
	slices.Sort(names)
	return names
}

// missing lists the members that could not be queried or are still waiting to join a cluster, each with the reason.
func (q *inquiry) missing() string {
	var list []string
	for id, o := range q.others {
		switch {
		case o.err != nil:
			list = append(list, fmt.Sprintf("mon.%s: %v", nameOf(string(id)), o.err))
		case o.origin.status == statusNone:
			list = append(list, fmt.Sprintf("mon.%s is waiting to be added to a cluster", nameOf(string(id))))
		}
	}
	slices.Sort(list)
	return strings.Join(list, "; ")
}

func (q *inquiry) summary() string {
	have := q.withStatus(statusMember)
	text := strings.Join(have, " and ") + " voted before"
	if also := append(q.withStatus(statusNew), q.withStatus(statusNone)...); len(also) > 0 {
		text += "; new as well: " + strings.Join(also, " and ")
	}
	if need := q.size/2 + 1; len(have) < need {
		text += fmt.Sprintf("; %d of %d monitors must agree: %s", need, q.size, core.LostMonitorsAdvice)
	}
	return text
}

// originRequest asks another member whether it may have voted and which directories the log was created with; see
// origin. It bypasses raft, which does not start on a member until that member is allowed to vote.
type originRequest struct {
	raft.RPCHeader
}

func (a *originRequest) GetRPCHeader() raft.RPCHeader { return a.RPCHeader }

// originOf requests a member's origin record. The request is addressed by monitor name, so the monitor replies even if
// it now has a different member id.
func (t *transport) originOf(id raft.ServerID, addr raft.ServerAddress) (origin, error) {
	ctx, cancel := context.WithTimeout(t.done, askTimeout)
	defer cancel()
	kind, request := encodeRequest(&originRequest{t.header()})
	to := core.Member{Name: nameOf(string(id)), ID: string(id), Addr: string(addr)}
	_, b, err := t.call(ctx, to, wire.Control, &wire.LogCall{Kind: kind}, request)
	var refused *wire.Error
	if errors.As(err, &refused) && refused.Code == wire.Malformed {
		return t.originByTerm(id, addr)
	}
	if err != nil {
		return origin{}, err
	}
	r := &reader{b: b}
	r.head()
	o := r.origin()
	return o, r.end()
}

// originByTerm infers the origin of a monitor whose release is too old to support originRequest. The monitor's term
// shows whether there has been an election. To read the term without side effects, originByTerm sends a pre-vote
// request for a past term.
func (t *transport) originByTerm(id raft.ServerID, addr raft.ServerAddress) (origin, error) {
	var resp raft.RequestPreVoteResponse
	err := t.request(id, addr, &raft.RequestPreVoteRequest{RPCHeader: t.header()}, &resp, askTimeout)
	var other *wrongMemberError
	hadElection := err == nil && resp.Term > 1
	switch {
	case errors.As(err, &other) || hadElection:
		return origin{status: statusMember}, nil
	case err != nil || resp.Term == 0:
		return origin{}, err
	}
	return origin{status: statusNew}, nil
}

// serveOrigin replies to an originRequest.
func (n *Node) serveOrigin(from wire.Entity, b []byte) (*wire.LogReply, []byte, error) {
	request, err := decodeRequest(kindOrigin, b)
	if err == nil && entityOf(string(request.(*originRequest).ID)) != from {
		err = malformed("%v uses the id of %s", from, request.(*originRequest).ID)
	}
	if err != nil {
		return nil, nil, wire.Malformed.Errorf("%v", err)
	}
	o, err := n.origin()
	if err != nil {
		return nil, nil, wire.Busy.Errorf("%v", err)
	}
	return new(wire.LogReply), append(appendHead(nil, n.transport.header(), 0), o.encode()...), nil
}
