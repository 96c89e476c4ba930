package realtime

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"zeph/internal/net/messenger"
)

// lookupLog logs failed name lookups, once a minute for each name.
type lookupLog struct {
	mu     sync.Mutex
	since  time.Time
	logged map[string]bool
}

func (l *lookupLog) note(log *slog.Logger, e messenger.PeerEvent) {
	failure, ok := errors.AsType[*net.DNSError](e.Cause)
	if !ok || errors.Is(failure, context.Canceled) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) > time.Minute {
		l.since, l.logged = time.Now(), map[string]bool{}
	}
	if !l.logged[failure.Name] {
		l.logged[failure.Name] = true
		log.Warn("the lookup of a peer's name is slow or has failed: check the name, and the DNS servers in /etc/resolv.conf",
			"peer", e.Peer.Entity, "err", failure)
	}
}
