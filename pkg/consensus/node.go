package consensus

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// ErrDisk means that a write failed, or took too long. The process must end, because the goroutines
// that wait for the disk cannot be stopped.
var ErrDisk = errors.New("the disk of the monitor's log does not work")

// Node is one member of a replicated log. Open creates it, and Run runs it. Do and Serve may be
// called at any time.
type Node struct {
	cfg       Config
	lock      *os.File
	store     *logStore
	snaps     *snapshots
	fsm       *fsm
	transport *transport
	queue     *queue
	raft      *raft.Raft // set before ready is closed

	ready    chan struct{} // closed when raft runs
	stopping chan struct{} // closed when Run must end
	failed   chan error    // an error of the disk
	excluded chan error    // an answer of a member that excludes this one
	closed   sync.Once

	proposals chan proposal
	changes   chan core.ChangeMembers
	changed   chan struct{} // has an element when raft's leader or state may have changed
	announced core.Leading  // the last Leading event

	mu      sync.Mutex
	ended   bool          // no further proposals are accepted
	pending int           // accepted proposals and changes that have not ended
	idle    chan struct{} // closed when ended is set and pending is 0
	barrier sharedBarrier
	leaving map[raft.ServerID]int // by id: removals that wait or are under way
}

// Open locks a member's folder, checks its content, and prepares it for Run.
func Open(cfg Config) (*Node, error) {
	cfg.setDefaults()
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("monitor's log: %w", err)
	}
	n := &Node{cfg: cfg, queue: newQueue(), ready: make(chan struct{}), stopping: make(chan struct{}), failed: make(chan error, 1), excluded: make(chan error, 1),
		proposals: make(chan proposal, cfg.Pending), changes: make(chan core.ChangeMembers, cfg.Pending), changed: make(chan struct{}, 1),
		leaving: make(map[raft.ServerID]int)}
	n.fsm = newFSM(cfg.Machine, n.queue.put)
	if err := n.open(); err != nil {
		return nil, err
	}
	n.store.isLeader = n.isLeader
	n.transport = newTransport(cfg.id(), cfg.Addr, cfg.Call, cfg.Dir, cfg.timeouts())
	n.transport.hung, n.transport.leads, n.transport.applied, n.transport.member = n.hung, n.leads, n.applied, n.member
	n.transport.lastEntry = func() (stored, applied uint64) { return n.store.currentBounds().last, n.fsm.lastApplied() }
	n.store.added, n.fsm.changed = n.transport.hasNews, n.transport.hasNews
	n.transport.excludes, n.transport.excluded = n.fsm.excludes, n.exclude
	return n, nil
}

func (n *Node) open() error {
	var err error
	if n.lock, err = lockFolder(n.cfg.Dir); err != nil {
		return err
	}
	n.store, err = openLog(n.cfg.Dir, n.cfg.id(), !n.cfg.NoSync, func(err error) { n.failed <- err })
	if err != nil {
		return errors.Join(err, unlock(n.lock))
	}
	n.store.reserve = logReserve
	n.store.reserveSpace()
	n.snaps, err = openSnapshots(n.cfg.Dir, !n.cfg.NoSync, n.cfg.Log, n.store.setSnapshotEnd)
	if err == nil {
		err = prepare(n.store, n.snaps, n.cfg.Machine)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("monitor's log in %s: %w", n.cfg.Dir, err), n.Close())
	}
	return nil
}

// Close releases the folder of a Node that does not run.
func (n *Node) Close() error {
	var err error
	n.closed.Do(func() { err = errors.Join(n.store.close(), unlock(n.lock)) })
	return err
}

// leads reports whether this member leads in a term, according to raft.
func (n *Node) leads(term uint64) bool { return n.isLeader() && n.raft.CurrentTerm() == term }

func (n *Node) isLeader() bool {
	select {
	case <-n.ready:
		return n.raft.State() == raft.Leader
	default:
		return false
	}
}

// applied returns the index up to which raft has applied entries, or a snapshot.
func (n *Node) applied() uint64 {
	select {
	case <-n.ready:
		return n.raft.AppliedIndex()
	default:
		return 0
	}
}

// member reports whether an id is in the newest configuration that raft knows.
func (n *Node) member(id raft.ServerID) bool {
	_, known := n.server(id)
	return known
}

func (n *Node) hung() bool { return n.store.writeTimer.hung(n.cfg.HangAfter) }

// Run runs the member until ctx ends, the disk fails (ErrDisk), another member excludes this one
// (ErrExcluded), or the folder turns out to replace a lost one (ErrEmptied). It returns after all
// its goroutines have ended, and closes the folder. If the disk hangs, it does not close the
// folder, because that could take for ever, and Close does nothing either.
func (n *Node) Run(ctx context.Context) error {
	var delivering sync.WaitGroup
	delivering.Go(func() { n.queue.deliver(n.cfg.Deliver) })
	err := n.run(ctx)
	n.queue.end()
	delivering.Wait()
	if errors.Is(err, ErrDisk) {
		n.closed.Do(func() {})
		return err
	}
	return errors.Join(err, n.Close())
}

func (n *Node) run(ctx context.Context) error {
	if err := n.startRaft(ctx); err != nil {
		n.transport.close()
		n.refuseNew()
		if errors.Is(err, context.Canceled) {
			return nil
		}
		return fmt.Errorf("monitor's log in %s: %w", n.cfg.Dir, err)
	}
	n.fsm.begin()
	if c := n.raft.GetConfiguration().Configuration(); len(c.Servers) > 0 {
		n.queue.put(core.Members{Members: membersOf(c)})
	}
	n.observe()
	close(n.ready)
	var working sync.WaitGroup
	working.Go(n.propose)
	working.Go(n.change)
	err := n.supervise(ctx)
	return n.stop(err, &working)
}

// startRaft starts raft as soon as this member may vote. That writes to the disk, which may hang.
func (n *Node) startRaft(ctx context.Context) error {
	started := make(chan error, 1)
	go func() {
		err := n.confirmNewLog(ctx)
		if err != nil {
			started <- err
			return
		}
		n.raft, err = raft.NewRaft(n.cfg.raft(), n.fsm, n.store, n.store, n.snaps, n.transport)
		started <- err
	}()
	for {
		select {
		case err := <-started:
			return err
		case <-time.After(readEvery):
			if err := n.checkDisk(); err != nil {
				return err
			}
			if ctx.Err() != nil && n.store.writeTimer.full.Load() {
				n.abandon()
				return context.Canceled
			}
		}
	}
}

// checkDisk returns an error if the disk has failed, or has hung for too long.
func (n *Node) checkDisk() error {
	select {
	case err := <-n.failed:
		return diskError(err)
	default:
	}
	if age := n.store.writeTimer.age(); age > n.cfg.ExitAfter {
		return fmt.Errorf("%w: a write has hung for %v", ErrDisk, age)
	}
	return nil
}

func diskError(err error) error { return fmt.Errorf("%w: %w", ErrDisk, err) }

// observe makes raft report when its leader may have changed.
func (n *Node) observe() {
	n.raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.RaftState, raft.LeaderObservation:
			select {
			case n.changed <- struct{}{}:
			default:
			}
		}
		return false
	}))
}

// supervise announces leaders and checks the disk, until Run is to end. Its timer runs only while there are writes, because
// each tick would wake an idle process. Raft stores a new term before it uses it, so the tick after a write finds it.
func (n *Node) supervise(ctx context.Context) error {
	every := min(readEvery, n.cfg.HangAfter/4)
	tick := time.NewTimer(every)
	defer tick.Stop()
	ticking, written, silent := true, true, false
	for {
		n.announce()
		select {
		case <-ctx.Done():
			return nil
		case err := <-n.excluded:
			return err
		case err := <-n.failed:
			return diskError(err)
		case <-n.changed:
		case <-n.store.writeTimer.started:
			written = true
		case <-tick.C:
			ticking = false
		}
		if !ticking && (written || n.store.writeTimer.isRunning()) {
			tick.Reset(every)
			ticking, written = true, false
		}
		if hung := n.hung(); hung != silent {
			silent = hung
			switch {
			case hung && n.store.writeTimer.full.Load():
				n.cfg.Log.Warn("the disk of the monitor's log is full: this monitor sends nothing until there is space")
			case hung:
				n.cfg.Log.Warn("the disk of the monitor's log hangs: this monitor sends nothing until it works again")
			default:
				n.cfg.Log.Warn("the disk of the monitor's log works again")
			}
		}
		if err := n.checkDisk(); err != nil {
			return err
		}
	}
}

// announce sends the core a Leading event if the leader or term has changed.
func (n *Node) announce() {
	l := n.leading()
	if l != n.announced {
		n.announced = l
		n.queue.put(l)
	}
}

func (n *Node) leading() core.Leading {
	if n.hung() {
		return core.Leading{Term: n.raft.CurrentTerm()}
	}
	for {
		term := n.raft.CurrentTerm()
		me := n.raft.State() == raft.Leader
		_, id := n.raft.LeaderWithID()
		if n.raft.CurrentTerm() != term {
			continue
		}
		l := core.Leading{Term: term, Me: me}
		switch {
		case me:
			l.Leader = entityOf(n.cfg.id())
		case string(id) != n.cfg.id() && id != "":
			l.Leader = entityOf(string(id))
		}
		return l
	}
}

// Serve answers the call of another member. The messenger has verified that it comes from from.
// Serve may wait for the disk, so a loop that others wait for must not call it. An error is a
// *wire.Error, to be sent as the answer.
func (n *Node) Serve(ctx context.Context, from wire.Entity, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error) {
	if call.Kind == kindOrigin {
		return n.serveOrigin(from, bulk)
	}
	select {
	case <-n.ready:
	default:
		return nil, nil, wire.Busy.Errorf("the log of %s is not open yet", n.cfg.Name)
	}
	return n.transport.serve(ctx, from, call, bulk)
}

// Snapshot makes a snapshot now.
func (n *Node) Snapshot() error {
	<-n.ready
	err := n.raft.Snapshot().Error()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return nil
	}
	return err
}

// stopTimeout is how long the end of Run may take, in addition to the lease of a leader with
// proposals under way.
const stopTimeout = 5 * time.Second

// stop ends raft and all goroutines. The proposals must end first, because raft forgets them when
// it is shut down. Without a connection to the others, raft steps down by itself, which ends them.
func (n *Node) stop(err error, working *sync.WaitGroup) error {
	n.transport.close()
	idle := n.refuseNew()
	close(n.stopping)
	if errors.Is(err, ErrDisk) {
		return err
	}
	if n.store.writeTimer.full.Load() {
		n.abandon()
		return err
	}
	ended := make(chan struct{})
	go func() {
		working.Wait()
		<-idle
		_ = n.raft.Shutdown().Error()
		close(ended)
	}()
	select {
	case <-ended:
		return err
	case <-time.After(stopTimeout + 2*n.cfg.Lease + n.cfg.ExitAfter):
		return fmt.Errorf("%w: raft did not stop in time", ErrDisk)
	}
}
