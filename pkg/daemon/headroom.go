package daemon

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"zeph/internal/hugepage"
)

// heapHeadroom is the extra heap growth, in bytes, allowed between garbage collections on top of Go's default.
const heapHeadroom = 16 << 20

// untouched is a heap ballast: it counts as live heap, which makes the collector run less often. It is never written,
// so it needs no physical memory itself.
//
//lint:ignore U1000 It only has to stay reachable.
var untouched []byte

// AddHeapHeadroom makes the garbage collector run less often in this process, at the cost of 16 MiB of memory. A
// process that handles many small operations has a live heap of a few MiB, which Go by default collects many times
// a second. It also lets large payload buffers use huge pages, which cost a little memory too. AddHeapHeadroom does
// nothing if GOGC is set, or if the process is limited to less than 512 MiB.
func AddHeapHeadroom() { addHeapHeadroom() }

var addHeapHeadroom = sync.OnceFunc(func() {
	if limit := Memory(); os.Getenv("GOGC") == "" && (limit == 0 || limit >= 32*heapHeadroom) {
		untouched = make([]byte, heapHeadroom)
		hugepage.Enable()
	}
})

// minHeapGrowth is how many bytes of growth LimitHeapGrowth always allows, unless Go's default is less.
const minHeapGrowth = 40 << 20

// LimitHeapGrowth lowers this process's peak memory. By default, the heap grows by its live size between collections.
// Payload buffers are much of an OSD's heap but cost the collector nothing, so LimitHeapGrowth counts only the memory
// that has to be scanned. It does nothing if GOGC is set.
func LimitHeapGrowth() { limitHeapGrowth() }

var limitHeapGrowth = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		adjustGCPercent(100)
	}
})

// adjustGCPercent replaces the given GC percentage if the last collection calls for another, and runs again after the
// next collection.
func adjustGCPercent(current int) {
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	percent := gcPercent(heap[0].Value.Uint64(), heap[1].Value.Uint64())
	if percent != current { // setting it stops the world
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), adjustGCPercent, percent)
}

// gcPercent returns the GC percentage for a heap with the given live and scannable bytes, in steps of 5.
func gcPercent(live, scannable uint64) int {
	return 5 * int(min(20, max(minHeapGrowth, scannable)*20/max(1, live)+1))
}
