package consensus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// Caller sends a call to another member and returns its reply. ctx has a deadline. The reply's bulk payload is at most
// wire.MaxLogAnswer bytes. The target is identified by to.ID, and the Caller may use a newer endpoint than to.Addr if
// it knows one. If to.ID is empty, the call goes to the monitor named to.Name at to.Addr. A Caller is invoked from many
// goroutines, with a few concurrent calls per member.
type Caller func(ctx context.Context, to core.Member, class wire.Class, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error)

const (
	protocolVersion = 3 // raft's protocol version

	// controlBulk is the size in bytes above which a request uses the bulk class. Heartbeats wait behind the smaller
	// ones, which take a tenth of the leader's lease at 5 Mbit/s.
	controlBulk = 32 << 10
	// The control class also stands in while there is no bulk connection. A leader that is elected during a join learns
	// the new member's bulk address only when that member repeats its request.
	controlPart  = controlBulk - 4<<10          // bytes of entries, or of a snapshot, per request
	controlEntry = wire.MaxControlFrame - 4<<10 // maximum bytes of a request with one entry, which cannot be split

	appendBulk   = 4 << 20 // maximum bytes of entries per append; a larger entry is sent alone
	snapshotPart = 1 << 20 // bytes in one part of a snapshot
	minRate      = 1 << 20 // slowest transfer rate that deadlines allow for, in bytes per second
)

var (
	errHung    = errors.New("the disk is hung")
	errWriting = errors.New("raft is waiting for the disk")
	errClosed  = errors.New("the log is closed")
	errNoReply = errors.New("no response")
)

// transport connects raft to the other members. It sends nothing while this member's disk is hung.
type transport struct {
	id      raft.ServerID
	addr    raft.ServerAddress
	call    Caller
	record  *recorder
	hung    func() bool
	leads   func(term uint64) bool // reports whether this member is the leader in a term
	applied func() uint64          // returns the index up to which entries are applied
	// lastEntry returns the indexes of the last stored entry and the last applied command.
	lastEntry func() (stored, applied uint64)
	// member reports whether the log has a member with this id.
	member func(raft.ServerID) bool

	writeAge        func() time.Duration   // returns how long the current disk write has been running
	electionTimeout func() time.Duration   // returns times.vote, extended for slow disks
	campaigns       func(term uint64) bool // reports whether this member still needs pre-votes for a term

	excludes func(member string) bool // see core.Excluder
	excluded func(error)              // called when a peer reports that this member was dropped; see ErrExcluded
	logID    func() uint64            // see identified

	times   timeouts
	started time.Time // heartbeats are due at multiples of times.beat after this time
	dir     string    // directory for incoming snapshots

	rpc  chan raft.RPC   // requests for raft
	done context.Context // canceled when the transport closes
	stop context.CancelFunc

	mu            sync.Mutex
	contacts      map[raft.ServerID]*contact
	news          chan struct{} // closed to wake held-back appends when entries are stored or applied, or by doubt
	snapshotsSent uint64        // number of snapshots sent so far
	incoming      *incomingSnapshot
	discarding    sync.WaitGroup // goroutines that remove replaced snapshots
}

// timeouts holds the timeout for each kind of call.
type timeouts struct {
	heartbeat, vote, append, part, install time.Duration
	beat                                   time.Duration // heartbeat interval; see untilBeat
	slowWrite                              time.Duration // Config.HangAfter
}

// contact records when a member last replied to a call.
type contact struct {
	last       time.Time
	nextAnswer chan struct{} // closed at the next reply
	followed   time.Time     // when the member last accepted an append or heartbeat
	confirmed  confirmed
	match      match
	held       *raft.AppendEntriesRequest // the append that awaitNews is holding, if any
}

var (
	_ raft.Transport   = (*transport)(nil)
	_ raft.WithPreVote = (*transport)(nil)
)

func newTransport(id, addr string, call Caller, dir string, times timeouts) *transport {
	t := &transport{id: raft.ServerID(id), addr: raft.ServerAddress(addr), call: call, times: times, started: time.Now(), dir: dir,
		rpc: make(chan raft.RPC), contacts: make(map[raft.ServerID]*contact), news: make(chan struct{}),
		excludes: func(string) bool { return false }, excluded: func(error) {}, logID: func() uint64 { return 0 }}
	t.writeAge = func() time.Duration { return 0 }
	t.electionTimeout = func() time.Duration { return times.vote }
	t.record = newRecorder(nameOf(id), func() uint64 { return 0 })
	t.done, t.stop = context.WithCancel(context.Background())
	return t
}

// Consumer returns the channel from which raft takes requests.
func (t *transport) Consumer() <-chan raft.RPC { return t.rpc }

// LocalAddr returns the endpoint of this member.
func (t *transport) LocalAddr() raft.ServerAddress { return t.addr }

// header identifies this member as the sender of a request or response.
func (t *transport) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: protocolVersion, ID: []byte(t.id), Addr: encodePeer(t.id, t.addr)}
}

// AppendEntriesPipeline is not supported: it can block a follower forever (hashicorp/raft#612).
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// EncodePeer encodes a member for raft's messages.
func (t *transport) EncodePeer(id raft.ServerID, addr raft.ServerAddress) []byte {
	return encodePeer(id, addr)
}

// DecodePeer extracts the address from the output of EncodePeer.
func (t *transport) DecodePeer(b []byte) raft.ServerAddress { return decodePeer(b) }

// SetHeartbeatHandler ignores raft's fast-path heartbeat handler. A heartbeat that bypassed raft's main loop would
// change the raft state and term concurrently with that loop. A candidate could then count a late vote from a past
// term, and become a second leader in the new term.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// RequestVote asks a member for its vote.
func (t *transport) RequestVote(id raft.ServerID, addr raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.request(id, addr, args, resp, t.electionTimeout())
}

// RequestPreVote asks a member whether it would vote for this one. Any failure is reported as errNoReply, because raft
// matches on the error text and would count a peer's "unexpected command" error as a granted vote.
//
// Raft repeats a failed pre-vote only after the election timeout. If slow disks have extended that timeout, the request
// is repeated here at the usual interval, because a pre-vote writes nothing.
func (t *transport) RequestPreVote(id raft.ServerID, addr raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	deadline := time.Now().Add(2 * (t.electionTimeout() - t.times.vote))
	for {
		err := t.request(id, addr, args, resp, t.times.vote)
		isFinal := err == nil && (resp.Granted || resp.Term > args.Term)
		if !isFinal && time.Now().Before(deadline) && t.pauseCampaign(args.Term) {
			continue
		}
		if err != nil {
			return errNoReply
		}
		return nil
	}
}

// pauseCampaign waits for a random part of an election timeout, and reports whether pre-votes are still needed.
func (t *transport) pauseCampaign(term uint64) bool {
	select {
	case <-time.After(t.times.vote/2 + rand.N(t.times.vote)):
		return t.campaigns(term)
	case <-t.done.Done():
		return false
	}
}

// TimeoutNow asks a member to start an election immediately.
func (t *transport) TimeoutNow(id raft.ServerID, addr raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.request(id, addr, args, resp, t.times.vote)
}

// AppendEntries sends entries or a heartbeat, splitting requests that are too large for one message.
func (t *transport) AppendEntries(id raft.ServerID, addr raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isHeartbeat(args) {
		return t.heartbeat(id, addr, args, resp)
	}
	if t.awaitNews(id, args) {
		*resp = raft.AppendEntriesResponse{RPCHeader: t.header(), Term: args.Term, LastLog: args.PrevLogEntry, Success: true}
		return nil
	}
	part, limit := *args, appendBulk
	for {
		n := fitting(args.Entries, limit)
		part.Entries = args.Entries[:n]
		if slices.ContainsFunc(part.Entries, func(e *raft.Log) bool { return e.Type == placeholder }) {
			return raft.ErrLogNotFound
		}
		err := t.append(id, addr, &part, resp)
		if errors.Is(err, core.ErrDown) && fitting(args.Entries, controlPart) < n {
			limit = controlPart
			continue
		}
		if err != nil {
			t.holdError(id, args.Term)
			return err
		}
		if n == 0 && resp.Success {
			t.confirm(id, args)
		}
		if n == len(args.Entries) || !resp.Success || resp.Term > args.Term {
			return nil
		}
		part.PrevLogEntry, part.PrevLogTerm = part.Entries[n-1].Index, part.Entries[n-1].Term
		args = &raft.AppendEntriesRequest{Term: args.Term, Entries: args.Entries[n:]}
	}
}

func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return r.PrevLogEntry == 0 && r.PrevLogTerm == 0 && len(r.Entries) == 0 && r.LeaderCommitIndex == 0
}

// fitting returns how many entries fit in limit bytes, which is at least one if there are any.
func fitting(entries []*raft.Log, limit int) int {
	size := 0
	for i, e := range entries {
		size += entrySize(e)
		if (i > 0 && size > limit) || i == maxEntries {
			return i
		}
	}
	return len(entries)
}

func (t *transport) append(id raft.ServerID, addr raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.request(id, addr, args, resp, t.times.append)
}

// holdError delays returning a failed append's error to raft until the target member replies to any call, such as a
// heartbeat. Raft backs off for up to ten seconds after repeated errors. Without the delay, a member that has just
// restarted might therefore wait ten seconds for entries, even if it is needed for a majority. holdError returns
// immediately if the member has been removed.
func (t *transport) holdError(id raft.ServerID, term uint64) {
	t.mu.Lock()
	heard := t.contact(id).nextAnswer
	t.mu.Unlock()
	for t.leads(term) && t.member(id) {
		select {
		case <-heard:
			return
		case <-t.done.Done():
			return
		case <-time.After(time.Second):
		}
	}
}

// contact returns a member's contact record, creating it if necessary. t.mu must be held.
func (t *transport) contact(id raft.ServerID) *contact {
	c := t.contacts[id]
	if c == nil {
		c = &contact{nextAnswer: make(chan struct{})}
		t.contacts[id] = c
	}
	return c
}

// answered records a reply from a member. follows is true if the member accepted an append or heartbeat.
func (t *transport) answered(id raft.ServerID, follows bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.contact(id)
	c.last = time.Now()
	if follows {
		c.followed = c.last
	}
	close(c.nextAnswer)
	c.nextAnswer = make(chan struct{})
}

// answeredWithin reports whether a member replied to a call within the last d.
func (t *transport) answeredWithin(id raft.ServerID, d time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.contact(id)
	return !c.last.IsZero() && time.Since(c.last) <= d
}

// request sends a request and fills in its response.
func (t *transport) request(id raft.ServerID, addr raft.ServerAddress, request, response any, timeout time.Duration) error {
	if err := t.checkSending(); err != nil {
		return err
	}
	kind, b := encodeRequest(request)
	mayUseControl := false
	if a, ok := request.(*raft.AppendEntriesRequest); ok {
		b = appendEntries(b, a.Entries)
		mayUseControl = len(a.Entries) == 1 && len(b) <= controlEntry
	}
	class := wire.Control
	if len(b) > controlBulk {
		class = wire.Bulk
		timeout += time.Duration(len(b)) * time.Second / minRate
	}
	peer := nameOf(string(id))
	t.record.sending(peer, request)
	a, err := t.exchange(id, addr, class, &wire.LogCall{Kind: kind}, b, timeout)
	if class == wire.Bulk && errors.Is(err, core.ErrDown) && mayUseControl {
		a, err = t.exchange(id, addr, wire.Control, &wire.LogCall{Kind: kind}, b, timeout)
	}
	t.record.replied(peer, request, a, err)
	if err != nil {
		return err
	}
	if r, isAppend := request.(*raft.AppendEntriesRequest); isAppend && a.success {
		t.noteMatch(id, r)
	}
	a.copyTo(response)
	return nil
}

// checkSending returns an error if this member must stay silent.
func (t *transport) checkSending() error {
	if t.hung() {
		return errHung
	}
	if t.done.Err() != nil {
		return errClosed
	}
	return nil
}

// exchange sends one message and parses its reply.
func (t *transport) exchange(id raft.ServerID, addr raft.ServerAddress, class wire.Class, call *wire.LogCall, bulk []byte, timeout time.Duration) (answer, error) {
	if err := t.checkSending(); err != nil {
		return answer{}, err
	}
	ctx, cancel := context.WithTimeout(t.done, timeout)
	defer cancel()
	to := core.Member{Name: nameOf(string(id)), ID: string(id), Addr: string(addr)}
	if call.Kind == kindIdentify {
		to.ID = ""
	}
	reply, b, err := t.call(ctx, to, class, t.withLogID(*call), bulk)
	if errors.Is(err, wire.Excluded) {
		t.excluded(err)
	}
	if err != nil {
		return answer{}, err
	}
	if reply.Text != "" {
		return answer{}, fmt.Errorf("mon.%s: %s", to.Name, reply.Text)
	}
	a, err := decodeAnswer(b)
	if err != nil {
		return answer{}, fmt.Errorf("response from mon.%s: %w", to.Name, err)
	}
	if string(a.head.ID) != string(id) {
		return answer{}, &wrongMemberError{got: string(a.head.ID), want: string(id), addr: addr}
	}
	t.answered(id, call.Kind == kindAppend && a.success)
	return a, nil
}

// InstallSnapshot sends a snapshot in parts.
func (t *transport) InstallSnapshot(id raft.ServerID, addr raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	t.mu.Lock()
	t.snapshotsSent++
	call := wire.LogCall{Kind: kindSnapshot, ID: t.snapshotsSent}
	t.mu.Unlock()
	_, call.Body = encodeRequest(args)
	var unsent bytes.Reader // the rest of a part that has found no bulk connection
	for left := args.Size; ; {
		class, size, source := wire.Bulk, min(left, snapshotPart), data
		if unsent.Len() > 0 {
			class, size, source = wire.Control, min(int64(unsent.Len()), controlPart), &unsent
		}
		part := make([]byte, size) // a new buffer, because the messenger may still be sending the old one
		if _, err := io.ReadFull(source, part); err != nil {
			return fmt.Errorf("read snapshot: %w", err)
		}
		call.Last = left == size
		timeout := t.times.part
		if call.Last {
			timeout = t.times.install
		}
		a, err := t.exchange(id, addr, class, &call, part, timeout)
		if class == wire.Bulk && errors.Is(err, core.ErrDown) && size > 0 {
			unsent.Reset(part)
			continue
		}
		if err != nil {
			return err
		}
		if call.Last || a.term > args.Term {
			a.copyTo(resp)
			return nil
		}
		call.Part += uint64(len(part))
		left -= size
	}
}

// close cancels all calls and makes later ones fail.
func (t *transport) close() {
	t.stop()
	t.mu.Lock()
	in := t.incoming
	t.incoming = nil
	t.mu.Unlock()
	in.discard()
	t.discarding.Wait()
}
