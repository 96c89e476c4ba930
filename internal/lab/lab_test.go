package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/run/realtime"
	"zeph/internal/test/testenv"
)

// up starts a lab of fake daemons and takes it down at the end of the test.
func up(t *testing.T, f *fakeMons, opts Options) *Lab {
	t.Helper()
	l, err := Up(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := os.Stat(l.Dir()); err != nil {
			return // the test has already removed the lab
		}
		if err := l.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return l
}

func list(t *testing.T, l *Lab) []Daemon {
	t.Helper()
	ds, err := l.List()
	if err != nil {
		t.Fatal(err)
	}
	return ds
}

func find(t *testing.T, l *Lab, name string) Daemon {
	t.Helper()
	for _, d := range list(t, l) {
		if d.Name == name {
			return d
		}
	}
	t.Fatalf("no %s", name)
	return Daemon{}
}

func TestUpAndDown(t *testing.T) {
	f := &fakeMons{}
	var talk strings.Builder
	opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
	opts.Progress = &talk
	opts.Config = []Setting{{"mon", "mon_osd_down_out_interval", "8s"}}
	l := up(t, f, opts)

	ds := list(t, l)
	var names []string
	for _, d := range ds {
		names = append(names, d.Name+" "+d.Location)
		if d.State != Running || d.Pid == 0 || len(d.Addresses) != len(d.Kind.listeners()) {
			t.Errorf("%+v", d)
		}
		for _, a := range d.Addresses {
			c, err := net.Dial("tcp", strings.TrimPrefix(a.Addr, "tcp://"))
			if err != nil {
				t.Errorf("%s %s: %v", d.Name, a.Name, err)
				continue
			}
			c.Close()
		}
		if sid, _, err := syscall.Syscall(syscall.SYS_GETSID, uintptr(d.Pid), 0, 0); err != 0 || int(sid) != d.Pid {
			t.Errorf("%s: session %d, pid %d: it would not outlive this process", d.Name, sid, d.Pid)
		}
	}
	want := []string{"mon.a ", "mon.b ", "mon.c ", "osd.0 host=h1 rack=r1", "osd.1 host=h1 rack=r1", "osd.2 host=h2 rack=r1",
		"osd.3 host=h2 rack=r1", "osd.4 host=h3 rack=r2", "osd.5 host=h3 rack=r2"}
	if !slices.Equal(names, want) {
		t.Errorf("daemons %q", names)
	}
	wantAsked := []string{
		"config set name=mon_osd_down_out_interval value=8s who=mon",
		"crush rule create-replicated name=spread-host root=default type=host",
		"pool create min_size=2 name=demo pg_num=32 rule=spread-host size=3",
	}
	if !slices.Equal(f.commands, wantAsked) {
		t.Errorf("asked %q", f.commands)
	}
	for _, line := range []string{"mon a,b,c   quorum in ", ", leader b (term 2)", "osd 0..5    up 6, in 6   hosts h1 h2 h3   racks r1 r2",
		"pool demo   size 3, min_size 2, 32 PGs, rule spread-host", "stop: zeph lab down"} {
		if !strings.Contains(talk.String(), line) {
			t.Errorf("no %q in\n%s", line, talk.String())
		}
	}
	c, err := realtime.ReadCluster(l.ClusterFile())
	if err != nil || len(c.Mons) != 3 || c.Mons[1].Control != ds[1].Addresses[0].Addr {
		t.Errorf("cluster file: %v %+v", err, c)
	}

	if running, err := RunningLab(); err != nil || running.Dir() != l.Dir() {
		t.Errorf("running lab: %v %v", running, err)
	}
	if _, err := Up(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "a lab is already running here") {
		t.Errorf("up a second time: %v", err)
	}
	var again *RunningError
	if _, err := Up(t.Context(), opts); !errors.As(err, &again) || !again.Complete {
		t.Errorf("up a second time: %#v", err)
	}
	unlisted := opts
	unlisted.Dir, unlisted.Unlisted, unlisted.Mons, unlisted.OSDs = filepath.Join(t.TempDir(), "demo"), true, 1, 3
	other := up(t, f, unlisted)
	if running, err := RunningLab(); err != nil || running.Dir() != l.Dir() {
		t.Errorf("running lab, next to an unlisted one: %v %v", running, err)
	}
	if !strings.Contains(talk.String(), "stop: zeph lab down --dir "+other.Dir()) {
		t.Errorf("the advice for the unlisted lab would stop the other one:\n%s", talk.String())
	}
	if err := l.Remove(); err == nil {
		t.Error("a lab that runs was removed")
	}

	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	for i, d := range list(t, l) {
		if d.State != Stopped || d.Pid != 0 {
			t.Errorf("%+v", d)
		}
		if !ds[i].hasExited() {
			t.Errorf("%s still exists", d.Name)
		}
	}
	if _, err := RunningLab(); !errors.Is(err, ErrNotRunning) {
		t.Errorf("running lab: %v", err)
	}

	// Restart the lab with the same data and the same monitor addresses.
	l = up(t, f, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect})
	if again := list(t, l); !slices.Equal(again[0].Addresses, ds[0].Addresses) || again[8].State != Running {
		t.Errorf("again: %+v", again)
	}
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := l.Remove(); err != nil {
		t.Fatal(err)
	}
}

func TestFaults(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 2
	l := up(t, f, opts)
	ctx := t.Context()
	for _, step := range []struct {
		name string
		do   func(context.Context, string) error
		want State
	}{
		{"osd.0", l.Pause, Paused},
		{"osd.0", l.Pause, Paused},
		{"osd.0", l.Resume, Running},
		{"osd.0", l.Kill, Dead},
		{"osd.0", l.Start, Running},
		{"osd.0", l.Stop, Stopped},
		{"osd.0", l.Start, Running},
		{"mon.a", l.Kill, Dead},
		{"mon.a", l.Start, Running},
		{"osd.1", l.Pause, Paused}, // Down also stops paused daemons
	} {
		before := find(t, l, step.name)
		if err := step.do(ctx, step.name); err != nil {
			t.Fatal(err)
		}
		after := find(t, l, step.name)
		if after.State != step.want {
			t.Errorf("%s: %s → %s, want %s", step.name, before.State, after.State, step.want)
		}
		if after.Kind == Mon && !slices.Equal(before.Addresses, after.Addresses) {
			t.Errorf("%s moved: %v → %v", step.name, before.Addresses, after.Addresses)
		}
	}
	for want, do := range map[string]func() error{
		"osd.7: no such daemon in this lab": func() error { return l.Kill(ctx, "osd.7") },
		"osd.0 is not paused":               func() error { return l.Resume(ctx, "osd.0") },
		"osd.0 is already running":          func() error { return l.Start(ctx, "osd.0") },
		"osd.1 already exists":              func() error { _, err := l.AddOSD(ctx, 1, ""); return err },
	} {
		if err := do(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	name, err := l.AddOSD(ctx, -1, "")
	if err != nil || name != "osd.2" {
		t.Fatalf("%s: %v", name, err)
	}
	if d := find(t, l, name); d.State != Running || d.Location != "host=h1 rack=r1" {
		t.Errorf("%+v", d)
	}
}

// TestAddTogether adds OSDs in parallel. Their directories must be created concurrently, so that the OSDs come up at
// about the same time.
func TestAddTogether(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	if err := l.update(t.Context(), func(s *state) error {
		s.OSDArgs = append(s.OSDArgs, "--together", "4")
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := forEach(make([]*Daemon, 3), func(*Daemon) error {
		_, err := l.AddOSD(t.Context(), -1, "")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"osd.1", "osd.2", "osd.3"} {
		if d := find(t, l, name); d.State != Running || d.Unmade {
			t.Errorf("%+v", d)
		}
	}
}

// TestInterruptedAdd restarts a lab after a process was killed while adding an OSD.
func TestInterruptedAdd(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	if err := errors.Join(l.Down(t.Context()), l.update(t.Context(), func(s *state) error {
		d := l.newDaemon(OSD, "1", "host=h0 rack=r0")
		d.Unmade = true
		s.add(d)
		return nil
	})); err != nil {
		t.Fatal(err)
	}
	l = up(t, f, opts)
	if d := find(t, l, "osd.1"); d.State != Running || d.Unmade {
		t.Errorf("%+v", d)
	}
}

// The lab does not signal a process that has reused a daemon's pid.
func TestReusedPid(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	osd := find(t, l, "osd.0")
	cmd := exec.CommandContext(t.Context(), "sleep", "3600")
	cmd.Dir = osd.Folder // so that the directory does not give it away
	real := Daemon{Folder: osd.Folder}
	if err := errors.Join(kill(&osd), real.start(cmd)); err != nil {
		t.Fatal(err)
	}
	if err := l.update(t.Context(), func(s *state) error {
		s.Daemons[1].Pid, s.Daemons[1].Began = real.Pid, "another moment"
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if d := find(t, l, "osd.0"); d.State != Dead {
		t.Errorf("state %s for the process of another program", d.State)
	}
	if err := l.Kill(t.Context(), "osd.0"); err == nil {
		t.Error("killed the process of another program")
	}
	if real.hasExited() {
		t.Error("the process ended")
	}
	if err := kill(&real); err != nil {
		t.Fatal(err)
	}
}

// Down fails while a daemon that it cannot find still holds its directory.
func TestDownWithInvisibleDaemon(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	d := find(t, l, "osd.0")
	lock, err := os.Create(filepath.Join(d.Folder, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := errors.Join(kill(&d), syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)); err != nil {
		t.Fatal(err)
	}
	if err := l.Down(t.Context()); err == nil || !strings.Contains(err.Error(), "osd.0 is still running") {
		t.Errorf("with the lock held: %v", err)
	}
	if err := errors.Join(syscall.Flock(int(lock.Fd()), syscall.LOCK_UN), l.Down(t.Context())); err != nil {
		t.Error(err)
	}
}

// If Up fails, it leaves nothing behind.
func TestUpFails(t *testing.T) {
	for _, tt := range []struct {
		name string
		args []string
		want string
	}{
		{"a daemon exits", []string{"--trouble", "osd.1"}, "osd.1 exited before it was ready: the disk of osd.1 is on fire"},
		{"a daemon ignores SIGTERM", []string{"--stubborn", "osd.0", "--trouble", "osd.1"}, "is on fire"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := &fakeMons{}
			opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
			opts.Mons, opts.OSDs, opts.OSDArgs, opts.Timeout = 1, 2, tt.args, testenv.Patience
			_, err := Up(t.Context(), opts)
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%v, want %s", err, tt.want)
			}
			nothingLeft(t, opts.Dir)
		})
	}
	t.Run("a daemon hangs", func(t *testing.T) {
		t.Parallel()
		opts := new(fakeMons).options(t, filepath.Join(t.TempDir(), "lab"))
		opts.Mons, opts.OSDs, opts.OSDArgs, opts.Timeout = 1, 2, []string{"--silent", "osd.1"}, 5*time.Second
		_, err := Up(t.Context(), opts)
		if err == nil {
			t.Fatal("the lab is up")
		}
		// On a slow machine, the time is up before osd.1 is the only daemon that is missing.
		testenv.Deadline(t, strings.Contains(err.Error(), "osd.1 was not ready in time"), "%v", err)
		nothingLeft(t, opts.Dir)
	})
	t.Run("interrupted", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		f := &fakeMons{unhealthy: true, onStatus: cancel}
		opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
		if _, err := Up(ctx, opts); !errors.Is(err, context.Canceled) {
			t.Errorf("%v", err)
		}
		nothingLeft(t, opts.Dir)
	})
	t.Run("never healthy", func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		f := &fakeMons{unhealthy: true}
		f.onStatus = func() {
			if len(f.commands) == 2 { // the rule and the pool have been created; Up now only waits for health
				cancel(context.DeadlineExceeded)
			}
		}
		opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
		opts.Mons, opts.OSDs = 1, 1
		_, err := Up(ctx, opts)
		for _, want := range []string{"HEALTH_WARN: 1 osd down", "the data is kept in " + opts.Dir} {
			// The data must be kept, because the pool may contain objects.
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %s", err, want)
			}
		}
		noProcessLeft(t, opts.Dir)
		if _, err := os.Stat(filepath.Join(opts.Dir, "osd.0", "super")); err != nil {
			t.Error(err)
		}
	})
	t.Run("not empty", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "thesis.tex"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		f := &fakeMons{}
		if _, err := Up(t.Context(), f.options(t, dir)); err == nil || !strings.Contains(err.Error(), "contains thesis.tex, but no lab") {
			t.Errorf("%v", err)
		}
	})
}

// An interrupted Up is completed by the next Up. The daemons' data is kept, because lab.json does not record whether
// the cluster has already acknowledged a write.
func TestUpAfterCutShort(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 2
	opts.Pool.Name = "first"
	if err := opts.setDefaults(); err != nil {
		t.Fatal(err)
	}
	l := up(t, f, opts)
	first := find(t, l, "mon.a")
	if err := l.update(t.Context(), func(s *state) error {
		s.Complete, s.Setup = false, opts.initialSetup()
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := Up(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "a lab is already running here") {
		t.Errorf("%v", err)
	}
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	stored := filepath.Join(l.Dir(), "osd.0", "kv.db")
	if err := errors.Join(os.WriteFile(stored, []byte("acknowledged"), 0o644), os.RemoveAll(filepath.Join(l.Dir(), "osd.1")), os.Remove(l.ClusterFile())); err != nil {
		t.Fatal(err)
	}
	f.commands, opts.Pool.Name = nil, "second"
	l = up(t, f, opts)
	if now := find(t, l, "mon.a"); now.Store != first.Store || now.State != Running {
		t.Errorf("%+v after %+v", now, first)
	}
	if text, err := os.ReadFile(stored); err != nil || string(text) != "acknowledged" {
		t.Errorf("osd.0 has %q, %v", text, err)
	}
	if d := find(t, l, "osd.1"); d.State != Running {
		t.Errorf("%+v", d)
	}
	if len(f.commands) != 2 || !strings.Contains(f.commands[1], "pool create min_size=2 name=first") {
		t.Errorf("asked %q", f.commands)
	}
	if c, err := realtime.ReadCluster(l.ClusterFile()); err != nil || c.Mons[0].Store.String() != first.Store {
		t.Errorf("cluster file: %v %+v", err, c)
	}
}

// nothingLeft checks that dir does not exist, and that it appears in no running process's command line.
func nothingLeft(t *testing.T, dir string) {
	t.Helper()
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s still exists: %v", dir, err)
	}
	noProcessLeft(t, dir)
}

func noProcessLeft(t *testing.T, dir string) {
	t.Helper()
	cmdlines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range cmdlines {
		if text, _ := os.ReadFile(path); strings.Contains(string(text), dir+"/") {
			t.Errorf("%s: %q", path, text)
		}
	}
}

func TestOptions(t *testing.T) {
	for _, tt := range []struct {
		opts Options
		want string
	}{
		{Options{Dir: "d", Mons: 2}, "2 monitors: expected an odd number"},
		{Options{Dir: "d", Mons: -1, OSDs: 3, Hosts: 4}, "hosts 4, OSDs 3"},
		{Options{Dir: "d", Racks: 4}, "racks 4, hosts 3"},
		{Options{Dir: "d", Pool: Pool{Size: 5}}, "size 5, hosts 3"},
		{Options{}, "no directory"},
	} {
		if err := tt.opts.setDefaults(); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%+v: %v, want %s", tt.opts, err, tt.want)
		}
	}
	for n, want := range map[int]string{1: "1/1/1", 2: "2/2/2", 6: "3/2/3"} {
		o := Options{Dir: "d", OSDs: n}
		if err := o.setDefaults(); err != nil || fmt.Sprintf("%d/%d/%d", o.Hosts, o.Racks, o.Pool.Size) != want {
			t.Errorf("%d OSDs: %d hosts, %d racks, size %d: %v", n, o.Hosts, o.Racks, o.Pool.Size, err)
		}
	}
}

// After disaster recovery from a single monitor, the monitors that the recovery removed must not start from their old
// data directories.
func TestRemovedMonitors(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.OSDs = 1
	l := up(t, f, opts)
	ctx := t.Context()
	a, b, c := find(t, l, "mon.a"), find(t, l, "mon.b"), find(t, l, "mon.c")
	if err := l.Down(ctx); err != nil {
		t.Fatal(err)
	}
	write := func(path, text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(filepath.Join(a.Folder, "removed"), "b/"+b.Store+"\nc/"+c.Store+"\n")
	write(filepath.Join(c.Folder, "monitor"), "zeph-mon\nname c\nstore 5\n") // the store was recreated
	f.unhealthy, f.check = true, "MON_DOWN"
	var talk strings.Builder
	l = up(t, f, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect, Progress: &talk})
	var states []State
	for _, d := range list(t, l) {
		states = append(states, d.State)
	}
	if want := []State{Running, Stopped, Running, Running}; !slices.Equal(states, want) {
		t.Errorf("states %v, want %v", states, want)
	}
	if want := "mon b       not started: no longer a member since mon.a was recovered"; !strings.Contains(talk.String(), want) {
		t.Errorf("no %q in\n%s", want, talk.String())
	}
	var not *NotMemberError
	if err := l.Start(ctx, "mon.b"); !errors.As(err, &not) || not.Recovered != "mon.a" {
		t.Errorf("start: %v", err)
	}
	if err := l.Kill(ctx, "mon.c"); err != nil {
		t.Fatal(err)
	}
	if _, err := Up(ctx, opts); err == nil || !strings.HasSuffix(err.Error(), "; mon.c is not running; to start it: zeph lab mon start c") {
		t.Errorf("up, with only mon.c to start: %v", err)
	}
	if err := l.Down(ctx); err != nil {
		t.Fatal(err)
	}
	// Simulate two monitors that were recovered independently, each of which removed the other.
	write(filepath.Join(b.Folder, "removed"), "a/"+a.Store+"\nc/5\n")
	if _, err := Up(ctx, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect}); !errors.As(err, &not) {
		t.Errorf("up: %v", err)
	}
}

// A lab with a single OSD must start successfully, even though such a cluster always has a health warning.
func TestTooSmallToBeHealthy(t *testing.T) {
	f := &fakeMons{unhealthy: true, check: "TOO_FEW_OSDS"}
	opts := f.options(t, t.TempDir())
	var talk strings.Builder
	opts.Mons, opts.OSDs, opts.Progress = 1, 1, &talk
	up(t, f, opts)
	if !strings.Contains(talk.String(), "HEALTH_WARN: 1 osd down\n") {
		t.Error(talk.String())
	}
}
