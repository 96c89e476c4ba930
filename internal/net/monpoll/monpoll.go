// Package monpoll keeps repeated queries from writing to the monitors' disks. An ordinary query makes every monitor
// store a read barrier, which at two polls a second adds up to many gigabytes a day.
//
// A watcher marks its context with Watching. The client then sends its queries with allow_stale (protocol 14.3), so
// the same code serves both a single command and --watch. The monitors decide which queries may skip the barrier.
package monpoll

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"zeph/pkg/wire"
)

const allowStale = "allow_stale"

type watchingKey struct{}

// Watching returns a context whose queries may get a stale reply, from a leader that has just been deposed.
func Watching(ctx context.Context) context.Context {
	return context.WithValue(ctx, watchingKey{}, true)
}

// IsWatching reports whether ctx is derived from the result of Watching.
func IsWatching(ctx context.Context) bool { return ctx.Value(watchingKey{}) != nil }

// Confirm is one poll of a wait. It calls isOver as a watcher, and if the wait seems to be over, again with barriers.
func Confirm(ctx context.Context, isOver func(context.Context) bool) bool {
	return isOver(Watching(ctx)) && isOver(ctx)
}

// retryAfter is how long a rejection is remembered, because a watcher may outlast an upgrade of the monitors.
const retryAfter = 10 * time.Minute

// Fallback remembers the commands for which a cluster's monitors reject allow_stale. The zero value is ready to use.
type Fallback struct {
	rejected sync.Map // the time of the last rejection, by the command's name
}

// Send calls send with a command's arguments. For a watcher, it adds allow_stale unless the monitors reject that.
func (f *Fallback) Send(ctx context.Context, name string, args map[string]string, send func(map[string]string) error) error {
	if !IsWatching(ctx) || f.isRejected(name) {
		return send(args)
	}
	stale := map[string]string{allowStale: "true"}
	maps.Copy(stale, args)
	if err := send(stale); !rejectsStale(err) {
		return err
	}
	f.rejected.Store(name, time.Now())
	return send(args)
}

// rejectsStale reports whether err says that a command does not take allow_stale. It has the same code as any other
// invalid request, so only the text tells them apart.
func rejectsStale(err error) bool {
	return errors.Is(err, wire.Denied) && strings.Contains(err.Error(), ": unknown argument "+strconv.Quote(allowStale))
}

func (f *Fallback) isRejected(name string) bool {
	at, ok := f.rejected.Load(name)
	return ok && time.Since(at.(time.Time)) < retryAfter
}
