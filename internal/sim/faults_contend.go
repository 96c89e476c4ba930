package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/sim/history"
)

// firstContendedValue is higher than the value numbers of the workload's operations.
const firstContendedValue = firstFinalValue / 2

// maxContending limits the operations that contend keeps in flight for each client, so that the history stays easy to
// check.
const maxContending = 3

// contend makes all clients race for one register with conditional writes, as if it were a lock.
func contend(f *fault) {
	objects := f.c.cfg.Workload.Objects
	if f.contending || f.clients.load != nil || objects == 0 {
		return
	}
	object := fmt.Sprint("reg.", f.rand.IntN(objects))
	f.c.w.notify("clients", "contend for", object)
	f.contending = true
	isOver := false
	f.after(2*time.Second, 15*time.Second, func() { f.contending, isOver = false, true })
	for _, cl := range f.clients.all {
		var tokens []uint64
		var next func()
		next = func() {
			if isOver {
				return
			}
			kind := pick(f.rand, history.Contending...)
			tokens = slices.DeleteFunc(tokens, func(t uint64) bool { return cl.open[t] == nil })
			if len(tokens) < maxContending && cl.n.Up() && !cl.stopped && !cl.set.idle {
				f.contended++
				cl.valueNumber = firstContendedValue + f.contended
				cl.begin(kind, object, false, 0)
				tokens = append(tokens, cl.next)
			}
			f.afterUnlessEnded(10*time.Millisecond, 300*time.Millisecond, next)
		}
		next()
	}
}
