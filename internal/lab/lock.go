package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// lock takes the lab's lock, waiting for any other process that holds it. The kernel releases the lock if this process
// exits.
func (l *Lab) lock(ctx context.Context) (unlock func(), err error) {
	f, err := os.OpenFile(filepath.Join(l.dir, "lab.lock"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { f.Close() }, nil
		}
		if err != syscall.EWOULDBLOCK && err != syscall.EINTR {
			f.Close()
			return nil, fmt.Errorf("%s: lock: %w", f.Name(), err)
		}
		if err := Sleep(ctx, pollInterval); err != nil {
			f.Close()
			return nil, fmt.Errorf("%s: another process holds the lab's lock: %w", l.dir, err)
		}
	}
}

// Sleep waits for d. If ctx is done first, it returns context.Cause(ctx).
func Sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// update changes the lab's state under the lock and saves it. The state is saved even if change fails, because the
// change may have been partly applied.
func (l *Lab) update(ctx context.Context, change func(*state) error) error {
	unlock, err := l.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	s, err := l.load()
	if err != nil {
		return err
	}
	l.adoptOldCuts(s)
	l.endLapsedFaults(s)
	err = change(s)
	l.endLapsedFaults(s)
	saved := l.save(s)
	if err == nil {
		err = saved
	}
	return err
}
