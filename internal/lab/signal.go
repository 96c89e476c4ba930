package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"zeph/internal/run/runninglab"
)

// signal sends a signal to the daemon's process. It opens a handle before verifying the process's identity, so it never
// signals another process that has reused the pid. It returns nil if the process has exited.
func (d *Daemon) signal(sig syscall.Signal) error {
	if d.Pid == 0 {
		return nil
	}
	p, err := os.FindProcess(d.Pid) // on Linux the handle is a pidfd, which is immune to pid reuse
	if err != nil {
		return nil
	}
	defer p.Release()
	if _, err := runninglab.IdentifyDaemon(d.Pid, d.Began, d.Folder); errors.Is(err, os.ErrProcessDone) {
		return nil
	} else if err != nil {
		return fmt.Errorf("%s may still be running as pid %d, which cannot be identified: %w; if that is the daemon, stop it: kill %[2]d",
			d.Name, d.Pid, err)
	}
	if err := p.Signal(sig); err != nil && err != os.ErrProcessDone {
		return fmt.Errorf("%s: pid %d: %w", d.Name, d.Pid, err)
	}
	return nil
}

// hasExited reports whether the daemon's process has exited.
func (d *Daemon) hasExited() bool {
	now := d.currentState()
	return now != Running && now != Paused
}

// awaitExit waits up to timeout for the process to exit, and reports whether it did.
func (d *Daemon) awaitExit(ctx context.Context, timeout time.Duration) bool {
	for end := time.Now().Add(timeout); !d.hasExited(); {
		if time.Now().After(end) || Sleep(ctx, pollInterval) != nil {
			return d.hasExited()
		}
	}
	return true
}

// exitTimeout is how long a daemon may take to exit after SIGTERM. Daemons are expected to exit within five seconds.
const exitTimeout = 8 * time.Second

// terminate sends SIGTERM to all the daemons without waiting in between, then SIGKILL to those that have not exited
// after timeout.
func terminate(ctx context.Context, daemons []*Daemon, timeout time.Duration) error {
	var errs []error
	var signaled []*Daemon
	for _, d := range daemons {
		if d.currentState() == Paused {
			errs = append(errs, d.signal(syscall.SIGCONT))
		}
		if err := d.signal(syscall.SIGTERM); err != nil {
			errs = append(errs, err)
			continue
		}
		signaled = append(signaled, d)
	}
	until := time.Now().Add(timeout)
	for _, d := range signaled {
		if d.awaitExit(ctx, time.Until(until)) {
			d.setExited(Stopped)
			continue
		}
		errs = append(errs, kill(d))
	}
	return errors.Join(errs...)
}

// checkUnlocked returns an error if the daemon's process seems to be gone, but its data directory is still locked. That
// happens if the process is not visible from here, for example because it runs in another PID namespace.
func (d *Daemon) checkUnlocked() error {
	if d.endedByItself() && d.isLocked() {
		return fmt.Errorf("%s is still running, but not as pid %d: stop the process that has locked %s, or run this command where the lab was started",
			d.Name, d.Pid, filepath.Join(d.Folder, "lock"))
	}
	return nil
}

// isLocked reports whether any process has the daemon's store open.
func (d *Daemon) isLocked() bool {
	f, err := os.Open(filepath.Join(d.Folder, "lock"))
	if err != nil {
		return false // no daemon has opened the directory, or it is gone
	}
	defer f.Close()
	defer syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // closing is not enough if a child has inherited the descriptor
	return syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}

// kill sends SIGKILL and waits for the process to exit. It takes no context, because the wait is short and canceling it
// could leave the process running.
func kill(d *Daemon) error {
	if err := d.signal(syscall.SIGKILL); err != nil {
		return err
	}
	if d.isDiskHeld() { // the process cannot exit while strace is blocking its disk I/O
		if err := d.releaseDisk(context.Background()); err != nil {
			return err
		}
	}
	if !d.awaitExit(context.Background(), exitTimeout) {
		return fmt.Errorf("%s: pid %d is still there after SIGKILL", d.Name, d.Pid)
	}
	d.setExited(Dead)
	return nil
}
