package pg

import (
	"cmp"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Config is a PG's static configuration.
type Config struct {
	PG    osdmap.PGID
	OSD   osdmap.OSDID
	GID   wire.GID      // identifies this incarnation of the OSD
	Store osdmap.UUID   // identifies this OSD's store
	Seed  uint64        // seeds the random scrub delays
	Space *SpaceTracker // shared by all PGs of the OSD; if nil, the PG creates its own
	Rare  core.Rare     // counts rare states in simulations; may be nil

	Unlogged *Unlogged // shared by all PGs of the OSD; if nil, the PG creates its own

	Attrs   *AttrMemory  // shared by all PGs of the OSD; if nil, the PG creates its own
	Watches *WatchLoad   // shared by all PGs of the OSD; if nil, the PG creates its own
	Txns    *TxnPool     // shared by all PGs of the OSD; if nil, the PG creates its own
	Trim    *TrimPace    // shared by all PGs of the OSD; if nil, the PG creates its own
	Links   *sched.Links // the OSD's slow links; may be nil
	Parts   *PartTraffic // shared by all PGs of the OSD; if nil, the PG creates its own
	Gaps    *Gaps        // shared by all PGs of the OSD; if nil, the PG creates its own
	Copied  *wire.Copied // shared by all PGs of the OSD, which add to it; if nil, the PG creates its own
	Logs    *LogBudget   // shared by all PGs of the OSD; if nil, only the settings limit the log
	Scale   *Scale       // shared by all PGs of the OSD; if nil, the cluster counts as small

	Sched *sched.Scheduler // shared by all PGs of the OSD; if nil, the PG creates its own
	Disk  *sched.Disk      // shared by all PGs of the OSD; if nil, data never waits for room in the store's queue

	Shards *ShardMemory // shared by all PGs of the OSD; if nil, the PG creates its own
	// Buffer returns n bytes with undefined contents for the shards of a write. The PG releases them with core.Recycle.
	// If Buffer is nil, the PG allocates them.
	Buffer func(n int) []byte

	UncleanStops uint64 // how many times this OSD's store was reopened without a clean shutdown (5.12)
	ARM64        bool   // the OSD runs on arm64, where releases up to 0.7 left incomplete replicas (10.21)

	Settings
}

// Settings holds the PG options that can change at run time. To change them, send the PG a Settings value as an event.
// A zero field selects the default.
type Settings struct {
	Drift int // maximum clock drift, in parts per million; default 10000

	Repeat time.Duration // how long to wait for a reply before resending a message; default 500ms

	MinLog      int           // log entries to keep while the PG is clean; default 1000
	DegradedLog int           // log entries to keep while the PG is not clean; default 10000
	MaxLog      int           // log entries to keep while objects are missing; default 12000
	MinDups     int           // minimum number of request results to keep; default 3000
	MaxDups     int           // maximum number of request results to keep; default 10000
	DupAge      time.Duration // how long results beyond MinDups are kept; default 2m, four times the client timeout

	// Simulations lower these two limits, so that short runs reach them.
	TxnRows   int // key-value pairs and log entries in a transaction; at least 16, by default store.MaxTxnRows
	PageItems int // log entries, results or objects in a message; default 4096
	// MinDirect is the size in bytes below which relaying shards costs less than the client's requests for them. The
	// default is 512 KiB, and only simulations lower it.
	MinDirect int

	PushBytes     int // maximum data in one recovery message; default 4 MiB
	RecoveryOps   int // maximum number of objects recovered concurrently; default 4
	RecoveryBytes int // recovery limit in bytes per second while clients are active; for the default, see IdleDepth
	RecoveryRate  int // likewise, in pushes per second
	// If LimitIdle is set, eight times these limits apply while no client is active. Otherwise none do.
	LimitIdle bool
	// If IdleDepth is set, the OSD's scheduler paces background work, and recovery copies up to this many small objects
	// concurrently, so that they share syncs. The limits above then apply to all PGs together, and default to none.
	//
	// If it is 0, recovery runs at a fixed pace, which suits a simulation in which nothing else takes time. The limits
	// then apply to each PG, default to 64 MiB and 500, and LimitIdle is implied.
	IdleDepth int
	// At full speed, a PG doubles RecoveryOps only if the data in flight then stays within TransferBytes; 0: always.
	TransferBytes int
	Bundles       bool // recovery copies many small objects in one message, if the other replica enables this too
	// Busy is true while clients are using any PG on this OSD. Light scrubs are then postponed, and a fixed pace
	// is slower.
	Busy      bool
	Batch     int           // objects per backfill batch; default 32, and up to eight times as many if IdleDepth is set
	RetryFull time.Duration // how long to wait before retrying a store that was too full; default 5s

	Buggify uint64 // seeds the random injection of rare but legal behavior in simulations; 0 disables it

	ScrubMin  time.Duration // time after which a scrub starts if clients are idle; default 24h
	ScrubMax  time.Duration // time after which a scrub starts even if clients are active; default 7 days
	DeepScrub time.Duration // time between deep scrubs; default 7 days
}

// withDefaults returns the settings with each zero field replaced by its default.
func (s Settings) withDefaults() Settings {
	s.Drift = cmp.Or(s.Drift, 10_000)
	s.Repeat = cmp.Or(s.Repeat, 500*time.Millisecond)
	s.MinLog = cmp.Or(s.MinLog, 1000)
	s.DegradedLog = cmp.Or(s.DegradedLog, max(10_000, s.MinLog))
	s.MaxLog = max(cmp.Or(s.MaxLog, max(12_000, s.DegradedLog*6/5)), s.DegradedLog)
	s.TxnRows = min(max(16, cmp.Or(s.TxnRows, store.MaxTxnRows)), store.MaxTxnRows)
	s.PageItems = cmp.Or(s.PageItems, 4096)
	s.MinDirect = cmp.Or(s.MinDirect, 512<<10)
	s.MinDups = cmp.Or(s.MinDups, 3000)
	s.MaxDups = cmp.Or(s.MaxDups, 10_000)
	s.DupAge = cmp.Or(s.DupAge, 2*time.Minute)
	s.PushBytes = cmp.Or(s.PushBytes, 4<<20)
	s.RecoveryOps = cmp.Or(s.RecoveryOps, 4)
	if !s.isScheduled() {
		s.RecoveryBytes = cmp.Or(s.RecoveryBytes, 64<<20)
		s.RecoveryRate = cmp.Or(s.RecoveryRate, 500)
	}
	s.Batch = cmp.Or(s.Batch, 32)
	s.RetryFull = cmp.Or(s.RetryFull, 5*time.Second)
	s.ScrubMin = cmp.Or(s.ScrubMin, 24*time.Hour)
	s.ScrubMax = cmp.Or(s.ScrubMax, 7*24*time.Hour)
	s.DeepScrub = cmp.Or(s.DeepScrub, 7*24*time.Hour)
	return s
}

// isScheduled reports whether the OSD's scheduler paces background work.
func (s *Settings) isScheduled() bool { return s.IdleDepth > 0 }

// plusDrift returns the maximum time that can elapse on another clock while d elapses on this one (6.2).
func (s *Settings) plusDrift(d time.Duration) time.Duration {
	return d + d*time.Duration(s.Drift)/1_000_000 + 1
}

// minusDrift returns the minimum time that can elapse on another clock while d elapses on this one.
func (s *Settings) minusDrift(d time.Duration) time.Duration {
	return d - d*time.Duration(s.Drift)/1_000_000
}
