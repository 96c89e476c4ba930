package world

import (
	"context"
	"errors"

	"zeph/pkg/core"
	"zeph/pkg/messenger"
	"zeph/pkg/wire"
)

// timeoutExplainer returns a function that refines the timeout error of a ping about to be sent. On a class that
// carries data, a ping may be queued behind many megabytes, or wait until the peer has memory to read more. No packets
// are lost in that case, so the function replaces the timeout with core.ErrBusy or core.ErrStill.
func timeoutExplainer(l *messenger.Link) func(error) error {
	before, began := l.Session(), l.Session().Transit()
	return func(err error) error {
		if !errors.Is(err, context.DeadlineExceeded) || !began.Open || l.Session() != before {
			return err
		}
		now := before.Transit()
		switch {
		case now.Open && now.Moved > began.Moved+2*wire.FullPacket: // more than the ping's own bytes
			return core.ErrBusy
		case now.Open && !now.Lost:
			return core.ErrStill
		}
		return err
	}
}
