package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"zeph/internal/fault"
	"zeph/internal/run/runninglab"
)

// CanHang returns nil if this machine can make disks hang, and otherwise an error that explains why not.
func CanHang() error {
	if _, err := exec.LookPath("strace"); err != nil {
		return errors.New("disk faults require strace: apt-get install strace")
	}
	return nil
}

// Hang makes a daemon's disk hang until Unhang, blocking all writes and syncs on its data files. The process keeps
// running, and its connections and log keep working.
//
// The hang is implemented with strace, which blocks each thread that writes or syncs a data file, as a hung disk would.
// If strace dies, the kernel resumes the blocked threads.
func (l *Lab) Hang(ctx context.Context, name string) error {
	if err := CanHang(); err != nil {
		return err
	}
	return l.withRunning(ctx, name, func(d *Daemon) error {
		if d.isDiskHeld() {
			return d.diskHeldError()
		}
		d.Slow = false
		return d.holdDisk(func(files []string, messages string) (Hold, error) { return HangFiles(ctx, d.Pid, files, messages) })
	})
}

// Slow adds latency to each commit on a daemon's disk, until Unhang is called.
func (l *Lab) Slow(ctx context.Context, name string, by time.Duration) error {
	if err := CanHang(); err != nil {
		return err
	}
	return l.withRunning(ctx, name, func(d *Daemon) error {
		if d.isDiskHeld() {
			return d.diskHeldError()
		}
		d.Slow = true
		return d.holdDisk(func(files []string, messages string) (Hold, error) { return SlowFiles(ctx, d.Pid, files, messages, by) })
	})
}

// diskHeldError returns the error for a second fault in a daemon's disk.
func (d *Daemon) diskHeldError() error {
	state := "hung"
	if d.Slow {
		state = "slow"
	}
	return fmt.Errorf("%s: its disk is already %s; end that first: %s %s", d.Name, state, fault.HealCommand, d.Name)
}

// ErrKeptRunning means that FailCommit has injected its error, but the daemon has ignored it.
var ErrKeptRunning = errors.New("kept running after a failed disk commit: expected it to exit")

// FailCommit makes one commit on a daemon's disk fail with EIO and waits for the daemon to exit. Exiting is the only
// safe response, because a retried sync can succeed even though the data was lost. If the daemon writes nothing while
// the fault is armed, it keeps running.
func (l *Lab) FailCommit(ctx context.Context, name string) error {
	if err := CanHang(); err != nil {
		return err
	}
	var failing Daemon
	callsFile := func() string { return filepath.Join(failing.Folder, "strace.calls") }
	err := l.withRunning(ctx, name, func(d *Daemon) error {
		if d.isDiskHeld() {
			return d.diskHeldError()
		}
		failing = *d
		err := d.holdDisk(func(files []string, messages string) (Hold, error) {
			return startHold(ctx, d.Pid, files, messages, callsFile(), syncCalls, "error=EIO:when=1")
		})
		failing = *d
		return err
	})
	if err != nil || failing.awaitExit(ctx, exitTimeout) {
		return err
	}
	if err := failing.diskHold().Release(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	calls, err := os.ReadFile(callsFile())
	if err != nil || !bytes.Contains(calls, []byte("INJECTED")) { // nothing was written, so no commit failed
		return err
	}
	if !failing.awaitExit(context.WithoutCancel(ctx), exitTimeout) {
		return fmt.Errorf("%s %w", name, ErrKeptRunning)
	}
	return nil
}

// Unhang undoes Hang or Slow. A daemon that was blocked while trying to exit can then finish exiting.
func (l *Lab) Unhang(ctx context.Context, name string) error {
	return l.withRunning(ctx, name, func(d *Daemon) error {
		if !d.isDiskHeld() {
			return fmt.Errorf("%s: its disk is not hung", name)
		}
		return d.releaseDisk(ctx)
	})
}

// Hold is an injected disk fault: a running strace process that hangs or slows another process's disk I/O.
type Hold struct {
	Pid   int
	Began string // start time, to detect a reused pid
}

const (
	hangTime   = time.Hour // longer than any test
	writeCalls = "fsync,fdatasync,pwrite64,pwritev2,ftruncate"
	syncCalls  = "fdatasync,pwritev2" // an OSD's journal uses a single pwritev2 call to both write and sync
)

// HangFiles blocks a process's writes to the given files until Release is called. messages is the path of the file that
// receives strace's own output.
func HangFiles(ctx context.Context, pid int, files []string, messages string) (Hold, error) {
	return startHold(ctx, pid, files, messages, os.DevNull, writeCalls, delayOption(hangTime))
}

// SlowFiles adds latency to each of a process's commits to the given files, until Release is called. messages is the
// path of the file that receives strace's own output.
func SlowFiles(ctx context.Context, pid int, files []string, messages string, by time.Duration) (Hold, error) {
	journal := slices.DeleteFunc(slices.Clone(files), func(f string) bool { return !isInJournal(f) })
	if len(journal) > 0 { // each commit syncs the journal once
		return startHold(ctx, pid, journal, messages, os.DevNull, syncCalls, delayOption(by))
	}
	// bbolt syncs twice per commit, so delay each sync by half of the requested latency.
	return startHold(ctx, pid, files, messages, os.DevNull, syncCalls, delayOption(by/2))
}

// isInJournal reports whether a file is part of an OSD's journal.
func isInJournal(path string) bool { return filepath.Base(filepath.Dir(path)) == "journal" }

func delayOption(delay time.Duration) string { return fmt.Sprint("delay_enter=", delay.Microseconds()) }

// startHold starts an strace process that injects a fault into the given system calls whenever process pid makes them
// on one of the given files. strace logs the calls to callsFile, and writes its own diagnostics to the file named by
// messages.
func startHold(ctx context.Context, pid int, files []string, messages, callsFile, calls, effect string) (Hold, error) {
	args := []string{"-f", "-p", fmt.Sprint(pid), "-o", callsFile, "-e", "signal=none",
		"-e", "trace=" + calls, "-e", "inject=" + calls + ":" + effect}
	for _, f := range files {
		args = append(args, "-P", f)
	}
	out, err := os.Create(messages)
	if err != nil {
		return Hold{}, err
	}
	defer out.Close()
	before, _ := runninglab.FindProcess(pid)
	cmd := exec.Command("strace", args...)
	cmd.Stderr = out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return Hold{}, fmt.Errorf("strace: %w", err)
	}
	h := Hold{Pid: cmd.Process.Pid}
	if p, ok := runninglab.FindProcess(h.Pid); ok {
		h.Began = p.Began
	}
	go cmd.Wait()
	for {
		text, _ := os.ReadFile(messages)
		now, _ := runninglab.FindProcess(pid)
		// strace briefly stops the process when it attaches, so also wait for the process to return to its previous
		// state.
		if bytes.Contains(text, []byte("attached")) && now.Stopped == before.Stopped {
			return h, nil
		}
		if !h.Holds() {
			return Hold{}, fmt.Errorf("strace exited: %s (it needs root, or a 0 in /proc/sys/kernel/yama/ptrace_scope)", lastLines(text))
		}
		if err := Sleep(ctx, pollInterval/10); err != nil {
			return h, errors.Join(err, h.Release(context.Background()))
		}
	}
}

func (h Hold) process() *Daemon {
	return &Daemon{Name: "strace", State: Dead, Pid: h.Pid, Began: h.Began}
}

// Holds reports whether the fault is still in effect, that is, whether strace is still running.
func (h Hold) Holds() bool { return h.Pid != 0 && !h.process().hasExited() }

// Release stops strace. It returns nil if strace has already exited.
func (h Hold) Release(ctx context.Context) error {
	return terminate(ctx, []*Daemon{h.process()}, exitTimeout)
}

// DatabaseFiles returns the data files under a daemon's directory: its databases and, for an OSD, the journal and the
// block file. These are the files to pass to HangFiles and SlowFiles.
func DatabaseFiles(dir string) ([]string, error) {
	var files []string
	err := filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err == nil && !e.IsDir() && (strings.HasSuffix(path, ".db") || filepath.Base(path) == "block" || isInJournal(path)) {
			files = append(files, path)
		}
		return err
	})
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("%s has no database", dir)
	}
	return files, err
}

// holdDisk injects a disk fault by calling start with the daemon's data files and a file for strace's output. It
// records the resulting Hold in d.
func (d *Daemon) holdDisk(start func(files []string, messages string) (Hold, error)) error {
	files, err := DatabaseFiles(d.Folder)
	if err == nil {
		var h Hold
		h, err = start(files, filepath.Join(d.Folder, "strace"))
		d.Strace, d.StraceBegan = h.Pid, h.Began
	}
	if err != nil {
		return fmt.Errorf("%s: %w", d.Name, err)
	}
	return nil
}

func (d *Daemon) diskHold() Hold { return Hold{d.Strace, d.StraceBegan} }

// isDiskHeld reports whether the daemon's disk is hung or slow.
func (d *Daemon) isDiskHeld() bool { return d.diskHold().Holds() }

// releaseDisk ends the hang or slowdown of the daemon's disk.
func (d *Daemon) releaseDisk(ctx context.Context) error {
	var err error
	if p, ok := runninglab.FindProcess(d.Pid); ok && p.Exiting {
		// Use SIGKILL, because SIGTERM would deadlock: strace would wait for the daemon to exit, while the daemon waits
		// for strace to release its blocked thread.
		err = kill(d.diskHold().process())
		d.awaitExit(ctx, exitTimeout)
	} else {
		err = d.diskHold().Release(ctx)
	}
	d.Strace, d.StraceBegan = 0, ""
	return err
}
