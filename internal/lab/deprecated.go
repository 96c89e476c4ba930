package lab

import (
	"cmp"
	"context"
	"time"

	"zeph/internal/net/messenger/zmq"
)

// Way is the 0.1 name of Direction.
//
// Deprecated: use Direction.
type Way = Direction

// Databases is the 0.1 name of DatabaseFiles.
//
// Deprecated: use DatabaseFiles.
func Databases(dir string) ([]string, error) { return DatabaseFiles(dir) }

// OpenNarrow is the 0.1 name of OpenThrottle.
//
// Deprecated: use OpenThrottle.
func OpenNarrow(namespace string, rate int) (*Queue, error) { return OpenThrottle(namespace, rate) }

// Rest is the 0.1 name of Sleep.
//
// Deprecated: use Sleep.
func Rest(ctx context.Context, d time.Duration) error { return Sleep(ctx, d) }

// Direct is the 0.1 name of RemoveProxy.
//
// Deprecated: use RemoveProxy.
func (l *Lab) Direct(ctx context.Context, name string) error { return l.RemoveProxy(ctx, name) }

// Environ is the 0.1 name of SetEnv.
//
// Deprecated: use SetEnv.
func (l *Lab) Environ(ctx context.Context, name string, env ...string) error {
	return l.SetEnv(ctx, name, env...)
}

// Fail is the 0.1 name of FailCommit.
//
// Deprecated: use FailCommit.
func (l *Lab) Fail(ctx context.Context, name string) error { return l.FailCommit(ctx, name) }

// From is the 0.1 name of ClientSettings.
//
// Deprecated: use ClientSettings.
func (l *Lab) From(ctx context.Context, node string) (zmq.Settings, error) {
	return l.ClientSettings(ctx, node)
}

// Narrow is the 0.1 name of Throttle.
//
// Deprecated: use Throttle.
func (l *Lab) Narrow(ctx context.Context, c Cut, rate int) (*Queue, error) {
	return l.Throttle(ctx, c, rate)
}

// Part is the 0.1 name of EndTwin.
//
// Deprecated: use EndTwin.
func (l *Lab) Part(ctx context.Context, name string) error { return l.EndTwin(ctx, name) }

// Again is the 0.1 name of Repeated.
//
// Deprecated: use Repeated.
func (r *Repeater) Again() int { return r.Repeated() }

// TakeFrom is the 0.1 name of RemoveFrom.
//
// Deprecated: use RemoveFrom.
func (c Cut) TakeFrom(cuts []Cut) []Cut { return c.RemoveFrom(cuts) }

// upgraded returns the cut with its deprecated fields moved to their replacements.
func (c Cut) upgraded() Cut {
	c.Daemon, c.Of = cmp.Or(c.Daemon, c.Of), ""
	c.Direction, c.Way = cmp.Or(c.Direction, c.Way), ""
	return c
}
