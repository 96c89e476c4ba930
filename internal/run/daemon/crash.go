package daemon

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
)

// crashHandler is a log handler that kills the process when a placement group reaches a state, such as activating. It
// lets a test crash a daemon at an exact step (--fail, ZEPH_FAIL).
type crashHandler struct {
	slog.Handler
	state string
	die   func()
}

// Enabled returns true for all levels, because Handle must see PG state changes, which are logged at debug level.
func (f crashHandler) Enabled(context.Context, slog.Level) bool { return true }

// Handle kills the process if the record reports the target state. It forwards other records if their level is enabled.
func (f crashHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == "pg state" {
		r.Attrs(func(a slog.Attr) bool {
			if a.Key == "state" && slices.Contains(strings.Split(a.Value.String(), "+"), f.state) {
				f.die()
			}
			return true
		})
	}
	if !f.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return f.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (f crashHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	f.Handler = f.Handler.WithAttrs(attrs)
	return f
}

// WithGroup implements slog.Handler.
func (f crashHandler) WithGroup(name string) slog.Handler {
	f.Handler = f.Handler.WithGroup(name)
	return f
}

// die kills this process and never returns.
func die() {
	if p, err := os.FindProcess(os.Getpid()); err == nil {
		_ = p.Kill()
	}
	select {}
}
