package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"zeph/internal/disk/durable"
	"zeph/internal/fault"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
)

// Up starts a cluster in a directory and waits until it is healthy. If the directory holds a stopped lab, Up restarts
// it and ignores all options except Dir, Bin, Page, PageAt, Unlisted, Foreground, Progress, Timeout and those for S3.
// If an earlier Up was interrupted, it creates whatever is missing. If the lab is running, Up only restores the
// administrator's keyring and starts a web UI or gateway that is down; unless that fails, the error is a *RunningError.
//
// Without Options.Timeout, Up waits for as long as the startup makes progress, and reports it to Progress.
//
// When restarting a lab that was healthy before, Up does not wait for full health: it returns as soon as the cluster
// can serve clients, or when the number of active PGs stops growing. Health warnings and daemons that failed to start
// are reported to Progress.
//
// If Up fails or ctx is canceled, it stops all processes that it started. For a new lab it also removes the data,
// unless the first pool has already been created, because other clients may then have stored objects in it.
func Up(ctx context.Context, opts Options) (*Lab, error) {
	if err := opts.setDefaults(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(opts.Dir)
	if err != nil {
		return nil, err
	}
	if err := durable.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	l := &Lab{dir: dir}
	unlock, err := l.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	u := &startup{l: l, opts: opts, began: time.Now()}
	u.progress.shownAt = u.began
	if err := u.run(ctx); err != nil {
		return nil, errors.Join(err, u.cleanUp())
	}
	if opts.Temporary {
		l.fsid = u.s.FSID
	}
	return l, nil
}

// ErrExists means that the directory of a temporary lab already holds another.
var ErrExists = errors.New("the directory already holds a lab")

// RunningError is returned by Up if the lab is already running.
type RunningError struct {
	Complete bool // the lab has finished starting, and none of its daemons needs to be started
	text     string
}

// Error returns a message that names a running daemon and, if a daemon is stopped, explains how to start it.
func (e *RunningError) Error() string { return e.text }

// startup is the state of one call to Up.
type startup struct {
	l     *Lab
	opts  Options
	began time.Time

	progress progress
	printing sync.Mutex // serializes writes to Options.Progress

	cpu     cpuWait
	running struct { // has its own lock, because Up prints while it holds mu
		sync.Mutex
		pids []int // of the daemons in started
	}

	mu    sync.Mutex // guards the lab's state, because daemons start in parallel
	s     *state
	isNew bool // this call created the cluster, which is temporary or has no user data yet, so cleanUp may remove it

	removed map[string]string // monitors that must not start; see state.removed
	lost    map[string]bool   // daemons whose directories are missing
	started []*Daemon
	newPGs  int  // number of PGs in the pools that this call created
	warned  bool // an existing lab came up with a health warning
}

func (u *startup) run(ctx context.Context) error {
	limited, cancel := u.withTimeout(ctx)
	defer cancel()
	if err := u.prepare(limited); err != nil {
		return err
	}
	if !u.opts.Unlisted {
		if err := runninglab.Register(u.l.dir); err != nil && os.Getenv("ZEPH_CLUSTER") != u.l.ClusterFile() {
			u.print("this lab cannot be registered as running, so commands need --dir or --cluster to find it: %v", err)
		}
	}
	if err := u.startAll(limited); err != nil {
		return err
	}
	conn, err := u.connect(limited)
	if err != nil {
		return err
	}
	defer conn.Close()
	if u.s.Complete {
		err = u.resume(ctx, conn)
	} else {
		err = u.finish(limited, conn)
	}
	if err != nil {
		return err
	}
	u.s.Complete, u.s.Setup = true, nil
	return u.l.save(u.s)
}

// prepare loads the lab in the directory or creates a new one.
func (u *startup) prepare(ctx context.Context) error {
	s, err := u.l.load()
	switch {
	case err == nil && u.opts.Temporary:
		return fmt.Errorf("%s: %w", u.l.dir, ErrExists)
	case err == nil:
		if alive := s.running(); len(alive) > 0 {
			advice := s.adviseToStart()
			isComplete := s.Complete && advice == ""
			if s.Complete && !u.opts.Foreground {
				if err := u.l.restoreWhileRunning(ctx, s, u.opts); err != nil {
					return fmt.Errorf("%w%s", err, advice)
				}
			}
			if isComplete && !u.opts.Foreground {
				if err := u.l.reviveBeside(ctx, s, u.opts); err != nil {
					return err
				}
			}
			return &RunningError{
				Complete: isComplete,
				text:     fmt.Sprintf("%s: a lab is already running here: %s has pid %d%s", u.l.dir, alive[0].Name, alive[0].Pid, advice),
			}
		}
		u.s = s
		if !s.Complete && s.Setup == nil { // older releases did not record Setup
			s.Setup = u.opts.initialSetup()
		}
		return u.chooseBinaries()
	case !errors.Is(err, ErrNoLab):
		return err
	}
	if err := u.l.checkEmpty(); err != nil {
		return err
	}
	return u.create()
}

// adviseToStart returns a hint to append to the error for a partly running lab. The hint gives the command that starts
// a stopped daemon, and is "" if no daemon can be started.
func (s *state) adviseToStart() string {
	removed := s.removed()
	for _, d := range s.Daemons {
		if d.hasExited() && !d.isDirMissing() && removed[d.Name] == "" {
			return fmt.Sprintf("; %s is not running; to start it: zeph lab %s start %s", d.Name, d.Kind, d.ID())
		}
	}
	return ""
}

// ignored lists the files that may be present in a directory that counts as empty: leftovers of an interrupted Up,
// lost+found, and git placeholders.
var ignored = []string{"lab.lock", "lab.json" + durable.Suffix, "lost+found", ".keep", ".gitkeep"}

// IsEmpty reports whether dir exists and is empty, apart from the files listed in ignored.
func IsEmpty(dir string) bool { return (&Lab{dir: dir}).checkEmpty() == nil }

// checkEmpty returns an error if the directory contains any file that is not in ignored.
func (l *Lab) checkEmpty() error {
	entries, err := os.ReadDir(l.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !slices.Contains(ignored, e.Name()) {
			return fmt.Errorf("%s contains %s, but no lab: expected an empty directory", l.dir, e.Name())
		}
	}
	return nil
}

// spareShares is added to the number of OSDs when the disk's free space is divided into per-OSD capacities. The extra
// shares leave room for OSDs added later and for other programs.
const spareShares = 3

// create builds the state of a new cluster.
func (u *startup) create() error {
	o := &u.opts
	if o.Bin == (Binaries{}) {
		bin, err := FindBinaries()
		if err != nil {
			return err
		}
		o.Bin = bin
	}
	if o.Capacity == 0 {
		free, err := durable.FreeSpace(u.l.dir)
		if err != nil {
			return err
		}
		o.Capacity = free / uint64(o.OSDs+spareShares)
	}
	if o.Cuts {
		if err := CanCut(o.Addr); err != nil {
			return err
		}
	}
	if o.Netns {
		if err := CanNetns(); err != nil {
			return err
		}
	}
	u.isNew = true
	u.s = &state{Keys: true, Netns: o.Netns, FSID: realtime.NewFSID(o.Auth).String(), Host: o.Addr, MonArgs: o.MonArgs, OSDArgs: o.OSDArgs, Bin: o.Bin, Capacity: o.Capacity, Setup: o.initialSetup()}
	if o.ElectionTimeout != 0 {
		u.s.MonArgs = append([]string{"--election-timeout", o.ElectionTimeout.String()}, o.MonArgs...)
	}
	u.s.Messenger = o.Messenger
	u.s.SendBuffer, u.s.ReceiveBuffer = o.SendBuffer, o.ReceiveBuffer
	if o.Cuts {
		u.s.Groups = newGroups()
	}
	for i := range o.Mons {
		u.s.add(u.l.newDaemon(Mon, monName(i), ""))
	}
	for i := range o.OSDs {
		u.s.add(u.l.newDaemon(OSD, fmt.Sprint(i), o.location(i)))
	}
	return nil
}

// chooseBinaries selects the daemon binaries for a restarted lab. It prefers the binaries given in the options, then
// whatever FindBinaries finds now, and then the binaries that the lab was created with.
func (u *startup) chooseBinaries() error {
	bin := u.opts.Bin
	if bin == (Binaries{}) {
		var err error
		if bin, err = FindBinaries(); err != nil {
			return nil
		}
	}
	u.s.Bin = bin
	return nil
}

func (l *Lab) newDaemon(k Kind, id, at string) *Daemon {
	name := string(k) + "." + id
	d := &Daemon{Name: name, Kind: k, State: Stopped, Folder: filepath.Join(l.dir, name), Location: at, Addresses: noAddresses(k)}
	if k == Mon {
		d.Store = newUUID()
	}
	return d
}

// startAll starts all daemons in parallel. It opens the monitors' sockets first, since every daemon reads their
// addresses from the cluster file.
func (u *startup) startAll(ctx context.Context) error {
	socks := make(map[*Daemon]*sockets)
	defer func() {
		for _, s := range socks {
			s.close()
		}
	}()
	u.findMissingDirs()
	if err := u.findRemovedMons(); err != nil {
		return err
	}
	u.s.clearRules()
	_ = u.l.FaultList().EndAll((*fault.Fault).IsFiltered) // if this fails, they are still listed, and can be healed
	if err := u.l.setUpNetwork(u.s); err != nil {
		return err
	}
	err := forEach(u.startableMons(), func(d *Daemon) error {
		s, err := u.l.bind(u.s, d)
		if err == nil {
			u.mu.Lock()
			defer u.mu.Unlock()
			socks[d], d.Addresses = s, s.addrs
		}
		return err
	})
	if err != nil {
		return err
	}
	// Save these files before starting any daemon, so that a later Up can resume if this one is interrupted.
	if err := errors.Join(u.l.save(u.s), u.l.writeClusterFile(u.s), u.writeKeys(), u.writeNote()); err != nil {
		return err
	}
	return forEach(append(u.startableMons(), u.startableOSDs()...), func(d *Daemon) error { return u.startOne(ctx, d, socks[d]) })
}

// startOne creates a daemon's data directory if necessary and starts the daemon. It saves lab.json after each start, so
// that no process is orphaned if the calling process is killed.
func (u *startup) startOne(ctx context.Context, d *Daemon, socks *sockets) error {
	if (!u.s.Complete || d.Unmade) && !d.hasStore() {
		if err := u.l.mkfs(ctx, u.s, d); err != nil {
			return err
		}
	}
	if socks == nil {
		s, err := u.l.bind(u.s, d)
		if err != nil {
			return err
		}
		defer s.close()
		socks = s
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return context.Cause(ctx)
	}
	if err := u.l.startProcess(u.s, d, socks); err != nil {
		return err
	}
	d.setMade()
	u.started = append(u.started, d)
	u.running.Lock()
	u.running.pids = append(u.running.pids, d.Pid)
	u.running.Unlock()
	u.progress.advance()
	u.showWaiting(fmt.Sprintf("%d of %d daemons have been started", len(u.started), len(u.s.Daemons)))
	return u.l.save(u.s)
}

// forEach calls do for all daemons in parallel and returns the first error.
func forEach(daemons []*Daemon, do func(*Daemon) error) error {
	errs := make([]error, len(daemons))
	var wg sync.WaitGroup
	for i, d := range daemons {
		wg.Go(func() { errs[i] = do(d) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// cleanUp stops the daemons that a failed Up started and removes the data that it created.
func (u *startup) cleanUp() error {
	ctx := context.Background()
	started := u.started
	if u.s != nil {
		started = append(started, withProcess(u.s.beside())...)
	}
	err := terminate(ctx, started, time.Second)
	if u.s != nil {
		err = errors.Join(err, u.l.removeFilter(u.s), u.l.removeNetwork())
	}
	if !u.isNew {
		if u.s != nil && len(u.started) > 0 {
			err = errors.Join(err, u.l.save(u.s))
		}
		if u.s != nil && !u.s.Complete {
			err = errors.Join(err, fmt.Errorf("the data is kept in %s, and the next start will resume with it", u.l.dir))
		}
		return err
	}
	return errors.Join(err, u.l.removeOwnFiles(u.s), runninglab.Unregister(u.l.dir), u.l.removeLock())
}

// removeFile removes a file. It returns nil if the file does not exist.
func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
