package osddaemon

import (
	"zeph/internal/cpushare"
	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// borrowingCPUs returns a core that behaves like machine, but borrows CPUs from the other daemons of a lab while small
// objects are recovered at full speed.
func borrowingCPUs(machine core.Core) core.Core {
	if share := cpushare.Current(); share != nil {
		return &borrower{machine, share.Borrow}
	}
	return machine
}

type borrower struct {
	core.Core
	borrow func()
}

func (b *borrower) Step(now core.Time, ev core.Event) []core.Effect {
	if r, ok := ev.(core.Received); ok {
		// Bundles fill up only while clients are idle, because recovery is otherwise throttled.
		if bundle, ok := r.Body.(*wire.PGBundle); ok && len(bundle.Objects) == wire.MaxBundled {
			b.borrow()
		}
	}
	return b.Core.Step(now, ev)
}
