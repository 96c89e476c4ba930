package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/pkg/wire"
)

// cluster runs real Nodes in one process, connected by function calls, in a synctest bubble.
type cluster struct {
	t       testing.TB
	members []*testMember
	edit    func(*Config) // modifies each member's Config before Open
	late    bool          // if set, some messages are delayed by seconds
	noBulk  atomic.Bool   // if set, there are no connections of the bulk class
	resend  atomic.Int32  // number of upcoming messages to delay as if TCP retransmitted a lost packet (200 ms or more)
	// route returns the latency of a message from one member to another, and whether the message is lost. If it is
	// unset, all members are on one LAN.
	route atomic.Pointer[func(from, to *testMember) (time.Duration, bool)]

	under sync.WaitGroup // messages in flight
	over  context.Context
	calls atomic.Int64 // total number of RPCs sent by all members

	mu    sync.Mutex
	nodes map[string]*testMember // by member id
}

// testMember is one member of the test cluster. It outlives restarts of the member's simulated process.
type testMember struct {
	c    *cluster
	name string
	dir  string

	mu     sync.Mutex
	node   *Node // nil while its process is not running
	events []core.Event
	run    int // incarnation number of the current process
	cut    bool
	paused chan struct{} // closed when the process resumes; nil if it is not paused
	hung   chan struct{} // closed when the disk recovers; nil if it is healthy
	slow   time.Duration // how long each write takes

	stop  context.CancelFunc
	ended chan error
}

// newCluster creates a cluster, and starts its members.
func newCluster(t testing.TB, members int, edit func(*Config)) *cluster {
	c := &cluster{t: t, edit: edit, nodes: make(map[string]*testMember)}
	var first []core.Member
	for m := range members {
		first = append(first, testID(logtest.MemberName(m)))
	}
	var end context.CancelFunc
	c.over, end = context.WithCancel(context.Background())
	for m := range members {
		c.add(logtest.MemberName(m), first)
	}
	t.Cleanup(func() {
		for _, m := range c.members {
			m.heal()
			m.kill()
		}
		end()
		c.under.Wait()
	})
	return c
}

func testID(name string) core.Member {
	return core.Member{Name: name, ID: MemberID(name, name), Addr: "inproc://" + name, Voter: true}
}

// add adds a member, and starts it.
func (c *cluster) add(name string, first []core.Member) *testMember {
	m := &testMember{c: c, name: name, dir: filepath.Join(c.t.TempDir(), name)}
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		c.t.Fatal(err)
	}
	if err := makeDir(m.dir, MemberID(name, name), first, false); err != nil {
		c.t.Fatal(err)
	}
	c.mu.Lock()
	c.members = append(c.members, m)
	c.nodes[MemberID(name, name)] = m
	c.mu.Unlock()
	m.start()
	return m
}

func (m *testMember) config() Config {
	cfg := Config{Dir: m.dir, Name: m.name, Store: m.name, Addr: "inproc://" + m.name, Machine: logtest.Machine{}, NoSync: true,
		Call: m.call, SnapshotEvery: 20 * time.Second, SnapshotAfter: 100, Keep: 60}
	if *verbose {
		cfg.Log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("mon", m.name)
	}
	if m.c.edit != nil {
		m.c.edit(&cfg)
	}
	return cfg
}

func (m *testMember) start() {
	m.mu.Lock()
	m.run++
	run := m.run
	m.mu.Unlock()
	cfg := m.config()
	cfg.Deliver = func(ev core.Event) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.run == run && m.node != nil {
			m.events = append(m.events, ev)
		}
	}
	n, err := Open(cfg)
	if err != nil {
		m.c.t.Fatal(err)
	}
	n.store.beforeWrite = m.write
	ctx, stop := context.WithCancel(context.Background())
	m.mu.Lock()
	m.node, m.stop, m.ended = n, stop, make(chan error, 1)
	ended := m.ended
	m.mu.Unlock()
	go func() { ended <- n.Run(ctx) }()
}

// write is called before each write to the log store.
func (m *testMember) write() {
	m.mu.Lock()
	hung, slow := m.hung, m.slow
	m.mu.Unlock()
	time.Sleep(slow)
	if hung != nil {
		<-hung
	}
}

func (m *testMember) kill() {
	m.mu.Lock()
	n := m.node
	m.node, m.events = nil, nil
	m.mu.Unlock()
	if n == nil {
		return
	}
	m.heal()
	if n.store.writeTimer.age() > n.cfg.ExitAfter {
		// Run would report the write as hung. Virtual time advances only after the healed write has returned.
		time.Sleep(time.Nanosecond)
	}
	m.stop()
	if err := <-m.ended; err != nil {
		m.c.t.Errorf("%s: %v", m.name, err)
	}
}

func (m *testMember) heal() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cut = false
	if m.paused != nil {
		close(m.paused)
		m.paused = nil
	}
	if m.hung != nil {
		close(m.hung)
		m.hung = nil
	}
}

// errLost means that a message was lost.
var errLost = errors.New("lost")

// pass simulates a message crossing this member's link: it may block for a while, and it returns an error if the
// message is lost.
func (m *testMember) pass(ctx context.Context) error {
	for {
		m.mu.Lock()
		cut, paused := m.cut, m.paused
		m.mu.Unlock()
		switch {
		case cut:
			return errLost
		case paused == nil:
			return nil
		}
		select {
		case <-paused:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// at returns the member that listens at an address. c.mu must be held.
func (c *cluster) at(addr string) *testMember {
	for _, m := range c.members {
		if testID(m.name).Addr == addr {
			return m
		}
	}
	return nil
}

type served struct {
	reply *wire.LogReply
	bulk  []byte
	err   error
}

// call simulates the network. A message takes about a millisecond in each direction, plus the effects of the faults.
func (m *testMember) call(ctx context.Context, to core.Member, class wire.Class, call *wire.LogCall, bulk []byte) (*wire.LogReply, []byte, error) {
	limit := wire.MaxControlFrame
	if class == wire.Bulk {
		limit = wire.MaxDataFrame
	}
	if _, ok := ctx.Deadline(); !ok || len(bulk)+len(call.Body)+1024 > limit {
		m.c.t.Errorf("a call of %d bytes by class %v, deadline %v", len(bulk), class, ok)
	}
	m.c.mu.Lock()
	m.c.calls.Add(1)
	other := m.c.nodes[to.ID]
	if to.ID == "" {
		other = m.c.at(to.Addr)
	}
	m.c.mu.Unlock()
	if other == nil || (class == wire.Bulk && m.c.noBulk.Load()) {
		return nil, nil, core.ErrDown
	}
	answer := make(chan served, 1)
	sent := *call
	sent.Body = slices.Clone(call.Body)
	data := slices.Clone(bulk)
	m.c.under.Go(func() { answer <- m.carry(ctx, other, &sent, data) })
	select {
	case a := <-answer:
		if a.err != errLost {
			return a.reply, a.bulk, a.err
		}
		<-ctx.Done()
	case <-ctx.Done():
	}
	return nil, nil, ctx.Err()
}

// carry delivers an RPC to the other member, even if the caller is no longer waiting for the reply.
func (m *testMember) carry(ctx context.Context, other *testMember, call *wire.LogCall, bulk []byte) served {
	late, cancel := context.WithTimeout(m.c.over, time.Minute) // the message may sit in a network buffer this long
	defer cancel()
	if !m.travel(other) {
		return served{err: errLost}
	}
	for _, end := range []*testMember{m, other} {
		if err := end.pass(late); err != nil {
			return served{err: err}
		}
	}
	other.mu.Lock()
	n := other.node
	other.mu.Unlock()
	if n == nil {
		return served{err: core.ErrDown}
	}
	from, err := wire.ParseEntity("mon." + m.name)
	if err != nil {
		return served{err: err}
	}
	reply, b, err := n.Serve(m.c.over, from, call, bulk)
	var code *wire.Error
	if err != nil && !errors.As(err, &code) {
		m.c.t.Errorf("Serve: %v is not a *wire.Error", err)
	}
	if len(b) > wire.MaxLogAnswer {
		m.c.t.Errorf("an answer of %d bytes", len(b))
	}
	if !other.travel(m) {
		return served{err: errLost}
	}
	for _, end := range []*testMember{other, m} {
		if err := end.pass(ctx); err != nil {
			return served{err: err}
		}
	}
	return served{reply, b, err}
}

// travel waits for a message to reach another member, and reports whether it does.
func (m *testMember) travel(to *testMember) bool {
	distance, lost := time.Duration(0), false
	if route := m.c.route.Load(); route != nil {
		distance, lost = (*route)(m, to)
	}
	time.Sleep(m.c.delay() + distance)
	return !lost
}

// delay returns the simulated network latency for one message.
func (c *cluster) delay() time.Duration {
	if c.resend.Add(-1) >= 0 {
		return 250 * time.Millisecond
	}
	if c.late && rand.IntN(100) == 0 {
		return time.Duration(rand.IntN(2000)) * time.Millisecond
	}
	return time.Duration(200+rand.IntN(1500)) * time.Microsecond
}

// The methods below implement logtest.Cluster.

func (c *cluster) Do(m int, ef core.Effect) {
	c.members[m].mu.Lock()
	n := c.members[m].node
	c.members[m].mu.Unlock()
	n.Do(ef)
}

func (c *cluster) Events(m int) []core.Event {
	mem := c.members[m]
	mem.mu.Lock()
	defer mem.mu.Unlock()
	events := mem.events
	mem.events = nil
	return events
}

func (c *cluster) Wait(d time.Duration) { time.Sleep(d) }
func (c *cluster) Crash(m int)          { c.members[m].kill() }
func (c *cluster) Restart(m int)        { c.members[m].start() }
func (c *cluster) Heal(m int)           { c.members[m].heal() }

func (c *cluster) Cut(m int) {
	c.members[m].mu.Lock()
	c.members[m].cut = true
	c.members[m].mu.Unlock()
}

func (c *cluster) Pause(m int) {
	c.members[m].mu.Lock()
	if c.members[m].paused == nil {
		c.members[m].paused = make(chan struct{})
	}
	c.members[m].mu.Unlock()
}

func (c *cluster) Hang(m int) {
	c.members[m].mu.Lock()
	if c.members[m].hung == nil {
		c.members[m].hung = make(chan struct{})
	}
	c.members[m].mu.Unlock()
}

func (c *cluster) Snapshot(m int) {
	c.members[m].mu.Lock()
	n := c.members[m].node
	c.members[m].mu.Unlock()
	// The error is ignored: there may be nothing new to snapshot, or the member may have stopped.
	c.under.Go(func() { _ = n.Snapshot() })
}

var _ logtest.Cluster = (*cluster)(nil)

func (m *testMember) String() string { return fmt.Sprintf("mon.%s", m.name) }
