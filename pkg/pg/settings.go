package pg

import (
	"cmp"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Config is the configuration of a PG that does not change.
type Config struct {
	PG    osdmap.PGID
	OSD   osdmap.OSDID
	GID   wire.GID      // identifies this run of the OSD
	Store osdmap.UUID   // identifies this OSD's store
	Seed  uint64        // for random delays of scrubs
	Space *SpaceTracker // shared by all PGs of the OSD; nil: the PG gets one of its own
	Rare  core.Rare     // counts rare states in simulations; nil: no count

	UncleanStops uint64 // store.Stats.UncleanStops of this OSD's store (5.12)

	Settings

	// Deprecated: use Space.
	Room *SpaceTracker
}

// Settings can change at any time: a Settings value is also an event. A zero stands for the default.
type Settings struct {
	Drift int // largest difference between clock rates, in parts per million; default 10000

	Repeat time.Duration // how long to wait for an answer before a request is sent again; default 500ms

	MinLog      int           // number of log entries that are kept while the PG is clean; default 1000
	DegradedLog int           // number of log entries that are kept while the PG is not clean; default 10000
	MinDups     int           // number of results of requests that are always kept; default 3000
	MaxDups     int           // largest number of results; default 10000
	DupAge      time.Duration // how long further results are kept, up to MaxDups; default 2m, four times a client's timeout

	PushBytes     int           // largest size of the data in one message of recovery; default 4 MiB
	RecoveryOps   int           // number of objects that recovery copies at once; default 4
	RecoveryBytes int           // bytes that recovery copies per second while clients are active; default 64 MiB
	RecoveryRate  int           // pushes per second while clients are active; default 500
	Busy          bool          // clients use at least one PG of this OSD, so recovery and scrubs of all its PGs yield
	Batch         int           // number of objects in a batch of backfill; default 32
	RetryFull     time.Duration // how long to wait before a store that was too full is asked again; default 5s

	Buggify uint64 // seed of random misbehaviour, for simulations; 0: none

	ScrubMin  time.Duration // after this time the next scrub begins, if clients are idle; default 24h
	ScrubMax  time.Duration // after this time it begins even if clients are active; default 7 days
	DeepScrub time.Duration // time between deep scrubs; default 7 days
}

// withDefaults returns the settings with the default in place of each zero.
func (s Settings) withDefaults() Settings {
	s.Drift = cmp.Or(s.Drift, 10_000)
	s.Repeat = cmp.Or(s.Repeat, 500*time.Millisecond)
	s.MinLog = cmp.Or(s.MinLog, 1000)
	s.DegradedLog = cmp.Or(s.DegradedLog, max(10_000, s.MinLog))
	s.MinDups = cmp.Or(s.MinDups, 3000)
	s.MaxDups = cmp.Or(s.MaxDups, 10_000)
	s.DupAge = cmp.Or(s.DupAge, 2*time.Minute)
	s.PushBytes = cmp.Or(s.PushBytes, 4<<20)
	s.RecoveryOps = cmp.Or(s.RecoveryOps, 4)
	s.RecoveryBytes = cmp.Or(s.RecoveryBytes, 64<<20)
	s.RecoveryRate = cmp.Or(s.RecoveryRate, 500)
	s.Batch = cmp.Or(s.Batch, 32)
	s.RetryFull = cmp.Or(s.RetryFull, 5*time.Second)
	s.ScrubMin = cmp.Or(s.ScrubMin, 24*time.Hour)
	s.ScrubMax = cmp.Or(s.ScrubMax, 7*24*time.Hour)
	s.DeepScrub = cmp.Or(s.DeepScrub, 7*24*time.Hour)
	return s
}

// plusDrift returns the longest time that another clock may show while this one shows d (6.2).
func (s *Settings) plusDrift(d time.Duration) time.Duration {
	return d + d*time.Duration(s.Drift)/1_000_000 + 1
}

// minusDrift returns the shortest time that another clock may show while this one shows d.
func (s *Settings) minusDrift(d time.Duration) time.Duration {
	return d - d*time.Duration(s.Drift)/1_000_000
}
