package lab

import (
	"context"
	"fmt"
)

// Resize restarts an OSD with a different capacity in bytes, or with the lab's default if capacity is 0. Shrinking the
// capacity simulates a full disk without writing any data.
func (l *Lab) Resize(ctx context.Context, name string, capacity uint64) error {
	return l.restart(ctx, name, func(d *Daemon) error {
		if d.Kind != OSD {
			return fmt.Errorf("%s: only OSDs have a capacity", name)
		}
		d.Capacity = capacity
		return nil
	})
}

// SetEnv restarts a daemon with additional environment variables, such as ZEPH_WALL_SKEW=2h. An empty env removes any
// variables set by an earlier call.
func (l *Lab) SetEnv(ctx context.Context, name string, env ...string) error {
	return l.restart(ctx, name, func(d *Daemon) error { d.Env = env; return nil })
}

// restart stops a daemon if it is running, applies change, and starts it again.
func (l *Lab) restart(ctx context.Context, name string, change func(*Daemon) error) error {
	var started Daemon
	err := l.update(ctx, func(s *state) error {
		d, err := s.find(name)
		if err == nil {
			err = change(d)
		}
		if err == nil && !d.hasExited() {
			err = terminate(ctx, []*Daemon{d}, exitTimeout)
		}
		if err == nil {
			err = l.launch(s, d)
			started = *d
		}
		return err
	})
	if err != nil {
		return err
	}
	return started.awaitReady(ctx)
}
