package lab

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"time"

	"zeph/pkg/lab/running"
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
	if _, ok := running.FindDaemon(d.Pid, d.Began, d.Folder); !ok {
		return nil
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
	var first error
	note := func(err error) {
		if first == nil {
			first = err
		}
	}
	for _, d := range daemons {
		if d.currentState() == Paused {
			note(d.signal(syscall.SIGCONT))
		}
		note(d.signal(syscall.SIGTERM))
	}
	until := time.Now().Add(timeout)
	for _, d := range daemons {
		if d.awaitExit(ctx, time.Until(until)) {
			d.setExited(Stopped)
			continue
		}
		note(kill(d))
	}
	return first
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
