package realtime

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// World runs one core. Create it with New, then call Run at most once.
type World struct {
	cfg       Config
	listeners *sharedListeners
	identity  *identity // nil if Config.Auth is nil
	box       *mailbox
	running   *loop          // nil before Run; used only by a goroutine that has claimed the loop
	turnBegan atomic.Int64   // when the loop started its current batch of events; noTurn while it is idle
	lastTurn  atomic.Int64   // when the loop started its latest batch of events
	lookups   lookupLog      // failed name lookups
	slowUntil atomic.Int64   // until when a link to an OSD counts as backed up
	sending   messenger.Turn // messages sent during the current batch of events; used only by the loop
	bodies    bodyArena      // used only by the loop
	store     *storage       // nil if the core has no store
	readers   *readers
	measured  measured
	search    monSearch
	log       *replog // nil if the core has no log
	// messageMemory is the budget for received messages, which all incarnations of an OSD share. If it is nil, each
	// messenger has its own limits.
	messageMemory *messenger.Budget
	replies       *messenger.ReplyBudget // for everything that is queued for clients
	tap           messenger.Tap          // captures the messages of all incarnations
	tapReads      sync.WaitGroup
	ready         sync.Once
	open          sync.Once // ensures that the warning about unauthenticated access is logged only once
	cheapAlarm    bool      // the loop's alarm may use a timerfd; see newAlarm

	killed     chan struct{} // closed when the loop must stop
	killOnce   sync.Once
	cause      error       // why the loop must stop; nil if there was no error
	dropQueued atomic.Bool // drop queued messages instead of sending them
	closing    sync.Once

	mu             sync.Mutex
	run            *run           // nil before Run and after it
	messengersMade uint64         // number of messengers created, used to keep session numbers unique
	endingRuns     sync.WaitGroup // earlier incarnations that are still stopping
}

const noTurn = -1

// New creates a World. It opens the listeners immediately, so that Addrs can report their endpoints, but starts no
// goroutines.
func New(cfg Config) (*World, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("world: %w", err)
	}
	if cfg.Clock == nil && isTimeVirtual() {
		cfg.Clock = sinceVirtualBoot
	}
	cheapAlarm := cfg.Clock == nil && cfg.Entity.Kind() != wire.Client
	cfg.setDefaults()
	w := &World{cfg: cfg, box: newMailbox(), cheapAlarm: cheapAlarm, killed: make(chan struct{})}
	w.turnBegan.Store(noTurn)
	if cfg.Auth != nil {
		w.identity = newIdentity(w, cfg.Auth)
		w.cfg.GID = w.identity.gid()
	}
	if cfg.Entity.Kind() == wire.OSD {
		w.messageMemory = messenger.NewBudget(cfg.Memory / 4 * 3)
	}
	w.replies = newReplyBudget(&cfg)
	if cfg.Store != nil {
		w.store = newStorage(w, cfg.Store)
		w.readers = newReaders(w, cfg.Store)
	}
	var err error
	// Open the log before the listeners. If another daemon is already running on this data directory, both would fail,
	// and the error about the directory is more helpful than "address in use".
	if cfg.Log != nil {
		if w.log, err = newReplog(w, cfg.Log); err != nil {
			return nil, fmt.Errorf("world: %w", err)
		}
	}
	if w.listeners, err = openListeners(cfg.Transport, cfg.Listen); err != nil {
		if w.log != nil {
			w.log.close()
		}
		return nil, fmt.Errorf("world: %w", err)
	}
	return w, nil
}

// NewGID returns a random gid for an incarnation.
func NewGID() wire.GID { return wire.GID(NewSeed() | 1) }

// NewSeed returns a random seed for a core.
func NewSeed() uint64 {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return binary.LittleEndian.Uint64(b[:])
}

// NewUUID returns a random id for a cluster or store.
func NewUUID() osdmap.UUID {
	var u osdmap.UUID
	rand.Read(u[:])
	u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80 // version 4, RFC 9562
	return u
}

// GID returns the gid of the core's first incarnation.
func (w *World) GID() wire.GID { return w.cfg.GID }

// Post queues an event for the core. It may be called from any goroutine, at any time.
func (w *World) Post(ev core.Event) { w.box.put(ev) }

// Kill stops the world as a crash would: peers are not notified. Run returns soon after.
func (w *World) Kill() {
	w.dropQueued.Store(true)
	w.fail(nil)
}

// fail stops the loop. Run returns cause, if it is not nil.
func (w *World) fail(cause error) {
	w.killOnce.Do(func() {
		w.cause = cause
		close(w.killed)
	})
}

// Run runs the core. It returns when the core asks to exit, when a fatal error occurs, or when ctx is done and the core
// has stopped. It closes the World before returning.
func (w *World) Run(ctx context.Context, c core.Core) error {
	defer w.Close()
	w.listeners.run()
	if err := w.startRun(w.cfg.GID); err != nil {
		return err
	}
	var helpers sync.WaitGroup
	if w.store != nil {
		w.readers.run(&helpers)
		w.store.sendStats()
	}
	logCtx, cancel := context.WithCancel(background)
	defer cancel()
	if w.log != nil {
		helpers.Go(func() { w.log.run(logCtx) })
	}
	helpers.Go(func() { w.stopCore(ctx) })
	err := w.loop(c)
	w.fail(nil)
	cancel()
	if w.log != nil {
		w.log.stop()
	}
	w.endRuns()
	w.search.running.Wait()
	if w.readers != nil {
		w.readers.close()
	}
	helpers.Wait()
	w.box.empty()
	return err
}

// stopCore asks the core to stop when ctx is done, and stops the loop if the core takes too long.
func (w *World) stopCore(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-w.killed:
		return
	}
	w.box.put(core.Stop{})
	timer := time.NewTimer(w.cfg.Goodbye)
	defer timer.Stop()
	select {
	case <-timer.C:
		w.cfg.Logger.Warn("the core did not stop in time; exiting without notifying the monitors", "after", w.cfg.Goodbye)
		w.fail(nil)
	case <-w.killed:
	}
}

// Close releases the resources that New opened. Run also releases them, so Close is required only for a world that is
// never run.
func (w *World) Close() {
	w.closing.Do(func() {
		w.listeners.close()
		if w.log != nil {
			w.log.close()
		}
	})
}

// Stats holds a world's statistics.
type Stats struct {
	Waiting  int // events waiting for the core
	Requests int // received requests that the core has not completed
	Links    int // links to peers
	Submits  int // transactions waiting because the store is busy
	Held     int // bytes of memory in use, in an OSD: see Config.Memory
}

// Request is a received request that the core has not completed. It counts against its sender's flow-control credit
// until it is completed.
type Request struct {
	From core.Peer
	Type wire.Type
	ID   uint64
}

// Open returns the requests that the core has not completed, in the order in which they arrived.
func (w *World) Open() []Request { return w.box.open() }

// Stats returns the current statistics.
func (w *World) Stats() Stats {
	var s Stats
	s.Waiting, s.Requests = w.box.stats()
	if r := w.currentRun(); r != nil {
		s.Links = r.links.count()
	}
	if w.store != nil {
		s.Submits = int(w.store.waitingCount.Load())
		s.Held = w.readers.used()
	}
	if w.messageMemory != nil {
		s.Held += int(w.messageMemory.Held())
	}
	return s
}
