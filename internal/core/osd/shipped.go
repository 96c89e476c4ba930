package osd

import (
	"math"

	"zeph/internal/core/pg"
)

// idleRecoveryDepth is the number of small objects that a PG recovers concurrently at full speed. At this depth,
// a disk spends more time writing the objects than syncing.
const idleRecoveryDepth = 512

// recoveryBytes limits a PG's large transfers in flight. By default an OSD receives them for four PGs at once, and
// holds them in memory until they are durable.
const recoveryBytes = 16 << 20

const (
	// defaultLogBytes is the budget of an OSD without a memory limit.
	defaultLogBytes = 512 << 20
	// leastPGBytes is what a PG needs for its shortest log and its request results.
	leastPGBytes = 512 << 10
)

// ShippedConfig returns the configuration of zeph-osd, to which the caller adds the OSD's identity. memory is the
// process's memory limit in bytes, or 0 if it has none. The simulator starts from this too, so tuning belongs here and
// not in the daemon. The values may change in any release.
func ShippedConfig(memory int64) Config {
	_, shardBytes := MemoryBudget(memory)
	cfg := Config{ShardBytes: uint64(shardBytes)}
	cfg.LogBytes, cfg.MaxPGs = logBudget(uint64(memory))
	cfg.Settings.PG = pg.Settings{IdleDepth: idleRecoveryDepth, Bundles: true, TransferBytes: recoveryBytes}
	return cfg
}

// MemoryBudget returns how many bytes the OSD may hold for messages and for shards, given the process's memory limit,
// which is 0 if unknown. Together they get only a third of that limit, because Go's garbage collector lets the heap
// grow to twice the live data. The cap exists because more buffering does not improve any disk's throughput.
func MemoryBudget(limit int64) (messages, shards int64) {
	budget := int64(160 << 20)
	if limit > 0 {
		budget = min(max(limit/3, 20<<20), 320<<20)
	}
	return budget - budget/5, budget / 5
}

// logBudget returns how many bytes the OSD may use for PG logs, and how many PGs its memory allows. limit is the
// process's memory limit; it and the number of PGs are 0 if unknown. Logs get a third of the limit, as buffers do, which
// leaves the rest to the store and the garbage collector.
func logBudget(limit uint64) (bytes uint64, pgs uint32) {
	if limit == 0 {
		return defaultLogBytes, 0
	}
	bytes = max(limit/3, leastPGBytes)
	return bytes, uint32(min(bytes/leastPGBytes, math.MaxUint32))
}
