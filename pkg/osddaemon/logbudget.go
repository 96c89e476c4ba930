package osddaemon

import "math"

const (
	// defaultLogBytes is the budget of an OSD without a memory limit.
	defaultLogBytes = 512 << 20
	// leastPGBytes is what a PG needs for its shortest log and its request results.
	leastPGBytes = 512 << 10
)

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
