package daemon

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// heapHeadroom is the extra heap growth, in bytes, allowed between garbage collections on top of Go's default.
const heapHeadroom = 16 << 20

// untouched is a heap ballast: it counts as live heap, which makes the collector run less often. It is never written,
// so it needs no physical memory itself.
//
//lint:ignore U1000 It only has to stay reachable.
var untouched []byte

// AddHeapHeadroom makes the garbage collector run less often in this process, at the cost of 16 MiB of memory. A
// process that handles many small operations has a live heap of only a few MiB, so by default Go collects many times a
// second. It does nothing if GOGC is set, or if the process is limited to less than 512 MiB.
func AddHeapHeadroom() { addHeapHeadroom() }

var addHeapHeadroom = sync.OnceFunc(func() {
	if limit := Memory(); os.Getenv("GOGC") == "" && (limit == 0 || limit >= 32*heapHeadroom) {
		untouched = make([]byte, heapHeadroom)
	}
})

// minHeapGrowth is the minimum heap growth, in bytes, that LimitHeapGrowth allows between collections, unless Go's
// default would allow less.
const minHeapGrowth = 40 << 20

// LimitHeapGrowth lowers this process's peak memory. By default, Go lets the heap double between collections. Payload
// buffers make up much of an OSD's heap but need no scanning, so LimitHeapGrowth limits the growth to half of the
// memory that the collector has to scan, which is mostly PG logs and missing sets. It does nothing if GOGC is set, or if
// the program has set a GC percentage itself.
func LimitHeapGrowth() { limitHeapGrowth() }

var limitHeapGrowth = sync.OnceFunc(func() {
	percent := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(percent)
	if os.Getenv("GOGC") == "" && percent[0].Value.Uint64() == defaultGCPercent {
		adjustGCPercent(defaultGCPercent)
	}
})

// defaultGCPercent is the percentage with which Go starts a process.
const defaultGCPercent = 100

// adjustGCPercent recomputes the GC percentage from the last collection's statistics, and applies it if it differs from
// current. It schedules itself to run again after the next collection.
func adjustGCPercent(current int) {
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	percent := gcPercent(heap[0].Value.Uint64(), heap[1].Value.Uint64())
	if percent != current { // avoid needless calls, because SetGCPercent stops the world
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), adjustGCPercent, percent)
}

// gcPercent returns the GC percentage for a heap with the given live and scannable bytes, in steps of 5.
func gcPercent(live, scannable uint64) int {
	return 5 * int(min(20, max(minHeapGrowth, scannable/2)*20/max(1, live)+1))
}
