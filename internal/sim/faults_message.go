package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// moments lists the message types on which crashOnMessage may crash an OSD. They start or advance peering, activation,
// recovery, backfill or a write, so an OSD that crashes right after handling one has persisted only part of the work.
var moments = []wire.Type{
	wire.TypePGQuery, wire.TypePGNotify, wire.TypePGLog, wire.TypePGActivate, wire.TypePGActivated, wire.TypePGHistory,
	wire.TypePGReserve, wire.TypePGPull, wire.TypePGPush, wire.TypePGPushed,
	wire.TypePGScan, wire.TypePGScanned, wire.TypePGCursor, wire.TypePGCursorAck, wire.TypePGRemove, wire.TypeSubWrite,
}

// crashOnMessage crashes an OSD as soon as its core has handled a message of a randomly chosen type. It also restarts
// another OSD to provoke such messages.
func crashOnMessage(f *fault) {
	o, what := f.pickOSD(), pick(f.rand, moments...)
	over := false
	o.onEvent = func(ev core.Event) {
		if m, ok := ev.(core.Received); ok && typeOf(m) == what && !over {
			over = true
			f.recording(func() {
				f.c.w.Note(o.name, "got", what.String())
				lo, hi := f.pickDowntime()
				f.kill(o, lo, hi)
			})
		}
	}
	f.after(12*time.Second, 12*time.Second, func() { over = true })
	if other := f.pickOtherOSD(o); other != o {
		f.after(0, time.Second, func() { f.kill(other, 100*time.Millisecond, 2*time.Second) })
	}
}

// typeOf returns a message's type or, for a bundle, the type of the messages that it replaces.
func typeOf(m core.Received) wire.Type {
	b, ok := m.Body.(*wire.PGBundle)
	switch {
	case !ok:
		return m.Type
	case b.Step == wire.BundlePull:
		return wire.TypePGPull
	case b.Step == wire.BundlePushed:
		return wire.TypePGPushed
	}
	return wire.TypePGPush
}
