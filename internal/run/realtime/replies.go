package realtime

import (
	"runtime/debug"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// leastReplyMemory lets a daemon with little memory queue two of the largest replies.
const leastReplyMemory = 32 << 20

// newReplyBudget returns the budget for everything that a daemon has yet to send to its clients.
func newReplyBudget(cfg *Config) *messenger.ReplyBudget {
	memory := cfg.Memory
	if cfg.Entity.Kind() != wire.OSD {
		memory = min(memory, debug.SetMemoryLimit(-1)/4)
	}
	return messenger.NewReplyBudget(max(memory/2, leastReplyMemory))
}

// isRefusable reports whether the client may get wire.Busy in place of a reply, and repeat its request. metered is the
// number of the reply's bytes that a read budget covers.
func (w *World) isRefusable(request wire.Type, e *core.Reply, metered int) bool {
	switch request {
	case wire.TypeRead:
		// A large read has waited for its memory already, and may have collected shards from other OSDs.
		hasWaited := metered > 2*fewBytes && len(e.Bulk)-metered <= fewBytes
		return !hasWaited || w.replies.IsExhausted()
	case wire.TypeList, wire.TypeWatchers, wire.TypeGetMaps:
		return true
	}
	return e.ReadOnly
}

// checkRoomForResults returns wire.Busy for a notify whose results may not fit. Unlike the other large replies, these
// cannot be refused later, because the watchers have been notified by then.
func (w *World) checkRoomForResults(m *messenger.Message) error {
	if m.Type != wire.TypeNotify || m.Session() == nil || w.replies.Held() < w.replies.Limit()/2 {
		return nil
	}
	if m.Session().Unsent() >= backlogBytes || w.replies.IsExhausted() {
		return wire.Busy.Errorf("%v has too many replies that clients have not read yet", w.cfg.Entity)
	}
	return nil
}
