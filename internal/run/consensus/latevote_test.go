package consensus

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// TestLateVote checks that a vote from an earlier term is not counted. Candidate A receives a heartbeat from C, the
// leader of the next term, and only then gets B's vote. If that heartbeat bypassed raft's main loop, A would still
// count the vote and become a second leader in C's term.
func TestLateVote(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := makeDir(dir, "a/a", []core.Member{testID("a"), testID("b"), testID("c")}, false); err != nil {
			t.Fatal(err)
		}
		vote, asked := make(chan struct{}), make(chan uint64, 1)
		var leads []core.Leading
		n, err := Open(Config{Dir: dir, Name: "a", Store: "a", Addr: "inproc://a", Machine: logtest.Machine{}, NoSync: true,
			Deliver: func(ev core.Event) {
				if l, ok := ev.(core.Leading); ok && l.Me {
					leads = append(leads, l)
				}
			},
			Call: func(_ context.Context, to core.Member, _ wire.Class, call *wire.LogCall, b []byte) (*wire.LogReply, []byte, error) {
				if call.Kind == kindDisk {
					return nil, nil, core.ErrDown
				}
				request, err := decodeRequest(call.Kind, b)
				if err != nil {
					t.Error(err)
				}
				a := answer{head: raft.RPCHeader{ProtocolVersion: protocolVersion, ID: []byte(to.ID), Addr: encodePeer(raft.ServerID(to.ID), "")}}
				switch r := request.(type) {
				case *raft.RequestPreVoteRequest:
					a.term, a.success = r.Term, true
				case *raft.RequestVoteRequest:
					if to.Name == "b" {
						asked <- r.Term
						<-vote
						a.success = true
					}
					a.term = r.Term
				default:
					return nil, nil, core.ErrDown
				}
				return new(wire.LogReply), a.encode(), nil
			}})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- n.Run(ctx) }()

		term := <-asked
		beat := &raft.AppendEntriesRequest{Term: term + 1, RPCHeader: raft.RPCHeader{ProtocolVersion: protocolVersion, ID: []byte("c/c"),
			Addr: encodePeer("c/c", "inproc://c")}}
		kind, b := encodeWhole(beat)
		from, _ := wire.ParseEntity("mon.c")
		if _, _, err := n.Serve(t.Context(), from, &wire.LogCall{Kind: kind}, b); err != nil {
			t.Error(err)
		}
		close(vote)
		time.Sleep(100 * time.Millisecond)
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if len(leads) > 0 {
			t.Errorf("a leads in term %d, in which c leads", leads[0].Term)
		}
	})
}
