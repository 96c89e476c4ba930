package pg

import (
	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// env is what the PG and all of its parts know about their surroundings. They all embed the same env, and act through
// its host.
//
// Methods belong on host, not here: for each method of env, the compiler generates two wrappers per embedding type.
type env struct {
	host *host

	cfg      Config
	settings Settings
	now      core.Time
	m        *osdmap.Map // newest map that the PG has processed
	pool     osdmap.Pool
	poolType poolType
	space    *SpaceTracker

	iv          *interval // the current interval; points into the replica's info
	intervalSeq uint64    // incremented for each new interval; callbacks from older ones are ignored

	rejection error // why a transaction was rejected; if set, the replica has failed
	counts    counts

	carriedScrub *scrubKind // an operator's request that an earlier interval has left, or nil
}

// counts holds statistics since the OSD started.
type counts struct {
	readOps, readBytes, writeOps, writeBytes uint64 // client operations
	recovered                                uint64 // bytes copied by recovery and backfill
	givenUp                                  uint64 // unfound objects that an operator has deleted or reverted
	corrupt                                  uint64 // number of times corruption was detected

	run copiedRun
}

// newEnv returns the environment of a PG, with its host. iv must point to the PG's current interval.
func newEnv(cfg Config, iv *wire.PGInterval) *env {
	if cfg.Space == nil {
		cfg.Space = NewSpaceTracker()
	}
	if cfg.Shards == nil {
		cfg.Shards = NewShardMemory(0)
	}
	if cfg.Attrs == nil {
		cfg.Attrs = new(AttrMemory)
	}
	if cfg.Watches == nil {
		cfg.Watches = new(WatchLoad)
	}
	if cfg.Unlogged == nil {
		cfg.Unlogged = new(Unlogged)
	}
	if cfg.Txns == nil {
		cfg.Txns = new(TxnPool)
	}
	if cfg.Trim == nil {
		cfg.Trim = new(TrimPace)
	}
	if cfg.Gaps == nil {
		cfg.Gaps = new(Gaps)
	}
	if cfg.Sched == nil {
		cfg.Sched = new(sched.Scheduler)
	}
	if cfg.Copied == nil {
		cfg.Copied = new(wire.Copied)
	}
	if cfg.Parts == nil {
		cfg.Parts = new(PartTraffic)
	}
	if cfg.Scale == nil {
		cfg.Scale = new(Scale)
	}
	h := &host{
		env:  env{cfg: cfg, settings: cfg.Settings.withDefaults(), space: cfg.Space, iv: (*interval)(iv)},
		txns: 1, chain: new(store.Chain),
		reads: map[uint64]callback[any]{}, calls: map[uint64]callback[core.Answered]{},
	}
	h.env.host = h
	return &h.env
}

// Epoch returns the newest epoch that the PG has processed.
func (e *env) Epoch() osdmap.Epoch {
	if e.m == nil {
		return 0
	}
	return e.m.Epoch()
}
