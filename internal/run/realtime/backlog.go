package realtime

import (
	"context"
	"errors"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// onBacklog tells the core that a session's messages are waiting for a slow link.
func (w *World) onBacklog(s *messenger.Session) {
	peer := s.Peer()
	if !w.cfg.Backlogs || peer.Entity.Kind() != wire.OSD {
		return
	}
	w.slowUntil.Store(int64(w.cfg.Clock() + core.BacklogLasts))
	w.box.put(core.Backlog{Peer: core.Peer{Entity: peer.Entity, GID: peer.GID}, Class: s.Class()})
}

// minElastic is the payload size in bytes from which a log call waits for a slow link. Votes and heartbeats never do.
const minElastic = 16 << 10

// callElastic is like link.Call, but a large request outlives the context's deadline while it is making progress.
func callElastic(ctx context.Context, link *messenger.Link, m *messenger.Message) (*messenger.Message, error) {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline || len(m.Bulk) < minElastic {
		return link.Call(ctx, m)
	}
	var reply *messenger.Message
	done := make(chan error, 1)
	m.Elastic = true
	link.Go(m, max(time.Until(deadline), 1), func(a *messenger.Message, err error) {
		reply = a
		done <- err
	})
	select {
	case err := <-done:
		return reply, err
	case <-ctx.Done():
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		link.Reset(ctx.Err()) // completes the call, and takes its payload off the link
	}
	err := <-done
	return reply, err
}
