package lab

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/internal/fault"
	"zeph/internal/net/clienttransport"
	"zeph/internal/net/sockbuf"
	"zeph/internal/run/realtime"
)

// flags returns the flags that are common to a daemon's mkfs and run subcommands.
func (l *Lab) flags(s *state, d *Daemon) []string {
	common := []string{"--data", d.Folder, "--cluster", l.ClusterFile()}
	if s.CopyID != "" {
		common = append(common, "--copy-id", s.CopyID)
	}
	if d.Kind == Mon {
		return slices.Concat([]string{"--name", d.ID()}, common, s.MonArgs)
	}
	host, _ := s.host(d) // cannot fail: the lab has already listened on this address
	return slices.Concat([]string{"--weight", "1", "--capacity", fmt.Sprint(cmp.Or(d.Capacity, s.Capacity)), "--id", d.ID()}, common,
		[]string{"--public-addr", host, "--cluster-addr", host, "--crush-location", d.Location}, s.OSDArgs)
}

// environ returns the environment that all of the lab's processes start with.
func (s *state) environ() []string {
	// They find their keys beside the lab's cluster file, whichever keyring the user has selected for other commands.
	env := slices.DeleteFunc(os.Environ(), func(pair string) bool { return strings.HasPrefix(pair, realtime.KeyringVariable+"=") })
	for name, value := range map[string]string{
		clienttransport.Variable: s.Messenger,
		sockbuf.Send.Variable:    s.SendBuffer,
		sockbuf.Receive.Variable: s.ReceiveBuffer,
	} {
		if value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// mkfs creates the daemon's data directory.
func (l *Lab) mkfs(ctx context.Context, s *state, d *Daemon) error {
	if err := durable.MkdirPrivate(d.Folder); err != nil {
		return err
	}
	cmd := s.Bin.command(ctx, d.Kind, append([]string{"mkfs"}, l.flags(s, d)...)...)
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%s: mkfs: %w: %s", d.Name, err, lastLines(out))
	}
	return nil
}

// startProcess starts the daemon in its own session, passing it sockets that are already open.
func (l *Lab) startProcess(s *state, d *Daemon, socks *sockets) error {
	if d.isDirMissing() {
		return fmt.Errorf("%s: %w", d.Name, d.missingDirError())
	}
	log, err := os.OpenFile(d.Log(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	out, err := openBlank(d.stdout())
	if err != nil {
		return err
	}
	defer out.Close()

	l.makeFaultList()
	l.noteRunning(d)
	cmd := s.Bin.command(context.Background(), d.Kind, slices.Concat([]string{"run"}, l.flags(s, d), socks.flags())...)
	cmd.Dir = d.Folder
	cmd.Stdout, cmd.Stderr = out, log
	cmd.ExtraFiles = socks.files
	cmd.Env = slices.Concat(s.environ(), processors(d, len(s.Daemons)), []string{fault.DirEnv + "=" + string(l.FaultList())}, placementEnv(d), d.Env)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: s.credential(d)}
	if err := l.inDaemonNamespace(s, d, func() error { return d.start(cmd) }); err != nil {
		return err
	}
	d.Addresses = socks.addrs
	return nil
}

// openBlank opens a daemon's stdout file and erases the "ready" line that the previous incarnation wrote. It overwrites
// the file rather than truncating it, which keeps its blocks allocated so that the daemon can report "ready" even on a
// full disk.
func openBlank(name string) (*os.File, error) {
	if err := diskspace.Overwrite(name, paddedToFile(nil, name), 0o666); err != nil {
		return os.Create(name)
	}
	return os.OpenFile(name, os.O_WRONLY, 0)
}

// placementEnv keeps a lab's placement predictable.
func placementEnv(d *Daemon) []string {
	if d.Kind != Mon {
		return nil
	}
	return []string{"ZEPH_PLAIN_CRUSH=true"}
}

// processors returns a GOMAXPROCS setting that limits a daemon to its share of the CPUs. If every daemon used all CPUs,
// the daemons would spend most of their time on handoffs between threads.
func processors(d *Daemon, daemons int) []string {
	setsLimit := func(pair string) bool { return strings.HasPrefix(pair, "GOMAXPROCS=") }
	if os.Getenv("GOMAXPROCS") != "" || slices.ContainsFunc(d.Env, setsLimit) {
		return nil
	}
	return []string{fmt.Sprint("GOMAXPROCS=", max(1, runtime.GOMAXPROCS(0)/max(1, daemons)))}
}

// launch opens the daemon's sockets and starts it.
func (l *Lab) launch(s *state, d *Daemon) error {
	socks, err := l.bind(s, d)
	if err != nil {
		return err
	}
	defer socks.close()
	d.Addresses = socks.addrs
	if d.Kind == Mon { // the monitor's ports may have changed
		if err := l.writeClusterFile(s); err != nil {
			return err
		}
	}
	if err := l.refreshFilter(s); err != nil {
		return err
	}
	return l.startProcess(s, d, socks)
}

// isReady reports whether the daemon has written "ready" to its stdout.
func (d *Daemon) isReady() bool {
	out, _ := os.ReadFile(d.stdout())
	return bytes.Contains(out, []byte("ready "+d.Name+"\n"))
}

// pollReady waits until the daemon is ready.
func (d *Daemon) pollReady(ctx context.Context, pause time.Duration) error {
	for {
		if d.isReady() {
			return nil
		}
		if d.hasExited() {
			return fmt.Errorf("%s exited before it was ready: %s", d.Name, d.logTail())
		}
		if err := Sleep(ctx, pause); err != nil {
			if errors.Is(err, context.DeadlineExceeded) {
				return fmt.Errorf("%s was not ready in time: %s", d.Name, d.logTail())
			}
			return err
		}
	}
}

// logTail returns the last lines of the daemon's log, and the log's path.
func (d *Daemon) logTail() string {
	log, err := os.ReadFile(d.Log())
	if err != nil || len(bytes.TrimSpace(log)) == 0 {
		return "its log is empty"
	}
	return fmt.Sprintf("%s\n(full log: %s)", lastLines(log), filepath.Clean(d.Log()))
}

func lastLines(text []byte) string {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-3):], "\n")
}
