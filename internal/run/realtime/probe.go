package realtime

import (
	"context"
	"errors"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// timeoutExplainer returns a function that refines the timeout error of a ping that is about to be sent on l. On a
// connection that carries data, a ping may be queued behind many megabytes, or wait until the peer has memory to read
// more. Such a timeout does not indicate packet loss, so the function replaces it with core.ErrBusy or core.ErrStill.
func timeoutExplainer(l *messenger.Link) func(error) error {
	before, began := l.Session(), l.Session().Transit()
	return func(err error) error {
		if err != nil && l.IsOpening() {
			return core.ErrOpening
		}
		if !errors.Is(err, context.DeadlineExceeded) || !began.Open || l.Session() != before {
			return err
		}
		now := before.Transit()
		switch {
		// the connection transferred more than just the ping
		case now.Open && now.Moved > began.Moved+2*wire.FullPacket:
			return core.ErrBusy
		case now.Open && !now.Lost:
			return core.ErrStill
		}
		return err
	}
}
