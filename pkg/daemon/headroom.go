package daemon

import (
	"os"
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
