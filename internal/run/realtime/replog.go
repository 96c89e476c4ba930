package realtime

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// replog runs this monitor's node of the replicated (Raft) log. Its RPCs to the other monitors share the links that
// carry all other messages.
type replog struct {
	w       *World
	node    LogMember
	ctx     context.Context // cancelled when the log stops serving RPCs
	cancel  context.CancelFunc
	serving sync.WaitGroup

	mons *monAddrs
	// requires holds the osdmap.Features that every Raft member must support, taken from the latest replicated state.
	requires atomic.Uint64

	mu     sync.Mutex
	closed bool // no further calls are served
}

// LogMember is a member of a replicated log, such as a consensus.Node.
type LogMember interface {
	Do(core.Effect)                // executes an effect that concerns the log
	Run(ctx context.Context) error // runs until ctx is done or the disk fails
	Serve(ctx context.Context, from wire.Entity, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error)
	Close() error // releases the data directory; may be called more than once
}

// LogEnv connects a log member to the other members and to the core.
type LogEnv struct {
	Call    func(ctx context.Context, to core.Member, c wire.Class, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error)
	Deliver func(core.Event)
	Logger  *slog.Logger
}

func newReplog(w *World, open func(LogEnv) (LogMember, error)) (*replog, error) {
	l := &replog{w: w, mons: newMonAddrs(w.cfg.Monitors)}
	l.ctx, l.cancel = context.WithCancel(background)
	var err error
	l.node, err = open(LogEnv{Call: l.call, Deliver: l.deliver, Logger: w.cfg.Logger})
	return l, err
}

// run runs the member until ctx is done. If the log fails, the world stops.
func (l *replog) run(ctx context.Context) {
	if err := l.node.Run(ctx); err != nil {
		l.w.fail(err)
	}
}

// inspect executes a core.InspectLog effect.
func (l *replog) inspect(t core.Token) core.Answered {
	node, ok := l.node.(interface{ Inspect() ([]byte, error) })
	if !ok {
		return core.Answered{Token: t, Err: errors.New("this monitor's log keeps no record")}
	}
	b, err := node.Inspect()
	return core.Answered{Token: t, Body: &wire.CommandReply{Size: uint64(len(b))}, Bulk: b, Err: err}
}

// stalled returns how long the member's current disk write has been running, or 0 if it does not say.
func (l *replog) stalled() time.Duration {
	if node, ok := l.node.(interface{ Stalled() time.Duration }); ok {
		return node.Stalled()
	}
	return 0
}

// close releases the data directory. It is needed if the log was opened but never run.
func (l *replog) close() { _ = l.node.Close() }

// stop cancels the calls that are being served, and waits for them to return.
func (l *replog) stop() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.cancel()
	l.serving.Wait()
}

// deliver passes a log event to the core. If the event carries a new state, it also updates the monitors' addresses and
// the required features.
func (l *replog) deliver(ev core.Event) {
	if a, ok := ev.(core.Applied); ok && l.w.cfg.LogDests != nil {
		l.mons.setAgreed(l.w.cfg.LogDests(a.State))
	}
	if a, ok := ev.(core.Applied); ok {
		if s, ok := a.State.(interface{ Requires() osdmap.Features }); ok {
			l.requires.Store(uint64(s.Requires()))
		}
	}
	l.w.box.put(ev)
}

// call sends a log call to another member, and returns the reply.
func (l *replog) call(ctx context.Context, to core.Member, c wire.Class, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error) {
	e, err := wire.ParseEntity("mon." + to.Name)
	if err != nil {
		return nil, nil, err
	}
	r := l.w.currentRun()
	if r == nil {
		return nil, nil, core.ErrDown
	}
	if to.ID == "" {
		link, end := r.probe(e, to.Addr, c)
		defer end()
		return l.exchange(ctx, link, call, bulk)
	}
	d := l.mons.ofMember(e, to.Addr)
	link := r.linkTo(d, c)
	if link == nil {
		return nil, nil, fmt.Errorf("%v: the address for class %v is not known: %w", d.Entity, c, core.ErrDown)
	}
	reply, b, err := l.exchange(ctx, link, call, bulk)
	l.w.noteResult(d, err)
	return reply, b, err
}

func (l *replog) exchange(ctx context.Context, link *messenger.Link, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error) {
	// Pad the call to a full-size packet. Otherwise, on a network that drops only large packets, a leader's small
	// heartbeats would still arrive and prevent an election while its appends were being lost.
	full := *call
	full.Pad = slices.Concat(call.Pad, wire.Padding(len(call.Pad)+len(call.Body)+len(bulk)))
	header := wire.Header{Type: wire.TypeLog}
	if full.Requires = osdmap.Features(l.requires.Load()); full.Requires != 0 {
		header.Flags = wire.MustUnderstand // older releases reject the call, instead of misreading its entries
	}
	m := messenger.Message{
		Header: header, Body: wire.AppendBody(nil, &full),
		Bulk: bulk, Expect: wire.MaxLogAnswer, Reserved: true,
	}
	a, err := callElastic(ctx, link, &m)
	if err != nil {
		return nil, nil, coreError(err)
	}
	defer a.Release()
	reply := new(wire.LogReply)
	if err := a.Parse(reply); err != nil {
		return nil, nil, err
	}
	return reply, a.TakeBulk(), nil
}

// serve handles another member's call. The reply may have to wait for the disk.
func (l *replog) serve(m *messenger.Message, call *wire.LogCall) {
	if err := l.checkFeatures(m, call); err != nil {
		m.Fail(err)
		m.Release()
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		m.Release()
		return
	}
	l.serving.Go(func() {
		defer m.Release()
		reply, bulk, err := l.node.Serve(l.ctx, m.Entity, call, m.TakeBulk())
		if err != nil {
			m.Fail(err)
			return
		}
		full := *reply
		full.Pad = wire.Padding(len(bulk))
		m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &full), Bulk: bulk})
	})
}

// checkFeatures rejects a call if either the caller or this monitor does not support a feature that the other requires.
// A monitor without the feature would misread the log, so it must neither receive entries nor win an election (protocol
// 20.5). The same goes for one that is too old (20.6).
func (l *replog) checkFeatures(m *messenger.Message, call *wire.LogCall) *wire.Error {
	if err := compat.Check(l.w.cfg.Entity, ^osdmap.SupportedFeatures(), call.Requires); err != nil {
		return err
	}
	if err := m.Session().TooOld(); err != nil {
		return compat.Rejection(err)
	}
	lacks, _ := m.Session().Lacks()
	return compat.Check(m.Entity, lacks, osdmap.Features(l.requires.Load()))
}
