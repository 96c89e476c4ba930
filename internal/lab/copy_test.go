package lab

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/run/realtime"
)

// Copying a lab's directory yields an independent lab: neither lab sees, stops or replaces the other's daemons.
func TestCopy(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, filepath.Join(t.TempDir(), "first"))
	opts.Mons, opts.OSDs = 1, 2
	first := up(t, f, opts)
	before := list(t, first)
	dir := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(dir, os.DirFS(first.Dir())); err != nil {
		t.Fatal(err)
	}
	copied, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range list(t, copied) {
		if d.State != Stopped || d.Pid != 0 || d.Folder != filepath.Join(dir, d.Name) {
			t.Errorf("before the copy is up: %+v", d)
		}
	}
	if err := copied.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if now := list(t, first); !slices.EqualFunc(now, before, sameProcess) {
		t.Errorf("the first lab after the copy is down: %+v, was %+v", now, before)
	}

	var talk strings.Builder
	again := Options{Dir: dir, Bin: opts.Bin, connect: opts.connect, Progress: &talk}
	f.commands, f.osds = nil, `{"osds":[{"id":0,"up":true,"addrs":{"public.control":"`+before[1].Addresses[0].Addr+`"}},{"id":1}]}`
	copied = up(t, f, again)
	if want := []string{"osd down ids=0 yes=true"}; !slices.Equal(f.commands, want) {
		// In the copied osdmap, the original lab's OSD is still marked up.
		t.Errorf("asked %q, want %q", f.commands, want)
	}
	// The printed hint must include --dir, because two labs are running.
	if want := "stop: zeph lab down --dir " + dir; !strings.Contains(talk.String(), want) {
		t.Errorf("no %q in\n%s", want, talk.String())
	}
	ports := make(map[string]string)
	for _, d := range append(list(t, first), list(t, copied)...) {
		if d.State != Running {
			t.Errorf("both are up: %+v", d)
		}
		for _, a := range d.Addresses {
			if ports[a.Addr] != "" {
				t.Errorf("%s and %s listen at %s", ports[a.Addr], d.Folder, a.Addr)
			}
			ports[a.Addr] = d.Folder
		}
	}
	mon := find(t, copied, "mon.a")
	if c, err := realtime.ReadCluster(copied.ClusterFile()); err != nil || c.Mons[0].Control != mon.Addresses[0].Addr {
		t.Errorf("the copy's cluster file: %+v, %v; want %s", c, err, mon.Addresses[0].Addr)
	}
	if labs, err := RunningLabs(); err != nil || len(labs) != 2 {
		t.Errorf("running: %v, %v", labs, err)
	}
	id := func(l *Lab) string {
		s, err := l.load()
		if err != nil {
			t.Fatal(err)
		}
		return s.CopyID
	}
	if id(first) != "" || id(copied) == "" {
		t.Errorf("copy ids %q and %q", id(first), id(copied))
	}

	if err := first.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	kept := id(copied)
	for _, d := range list(t, copied) {
		if d.State != Running {
			t.Errorf("after the first lab is down: %+v", d)
		}
	}
	if err := copied.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if copied = up(t, f, again); id(copied) != kept {
		t.Errorf("copy id %q after a restart, was %q", id(copied), kept)
	}
}

func sameProcess(a, b Daemon) bool {
	return a.State == b.State && a.Pid == b.Pid && a.Folder == b.Folder
}

// A lab keeps its identity when its directory is renamed.
func TestRenamedDir(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, filepath.Join(t.TempDir(), "old"))
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	was := find(t, l, "mon.a")
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "new")
	if err := os.Rename(l.Dir(), dir); err != nil {
		t.Fatal(err)
	}
	l = up(t, f, Options{Dir: dir, Bin: opts.Bin, connect: opts.connect})
	if now := find(t, l, "mon.a"); !slices.Equal(now.Addresses, was.Addresses) || now.Folder != filepath.Join(dir, "mon.a") {
		t.Errorf("%+v after %+v", now, was)
	}
}

// If a port was taken while the lab was down, the daemon gets a new one, and the cluster file is updated.
func TestPortTaken(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.OSDs = 1
	l := up(t, f, opts)
	a, b := find(t, l, "mon.a"), find(t, l, "mon.b")
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	other, err := net.Listen("tcp", strings.TrimPrefix(b.Addresses[1].Addr, "tcp://"))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	l = up(t, f, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect})
	if now := find(t, l, "mon.a"); !slices.Equal(now.Addresses, a.Addresses) {
		t.Errorf("mon.a moved from %v to %v", a.Addresses, now.Addresses)
	}
	now := find(t, l, "mon.b")
	if slices.Contains(now.Addresses, b.Addresses[1]) {
		t.Errorf("mon.b is at %v, which another program has", now.Addresses)
	}
	c, err := realtime.ReadCluster(l.ClusterFile())
	if err != nil || c.Mons[1].Control != now.Addresses[0].Addr || c.Mons[1].Bulk != now.Addresses[1].Addr || c.Mons[1].Store.String() != b.Store {
		t.Errorf("cluster file: %+v, %v", c, err)
	}
}

// A monitor binds ports in the stablePorts range, which the kernel never assigns as ephemeral ports.
func TestStablePorts(t *testing.T) {
	low, high := stablePorts()
	if high <= low {
		t.Skip("this machine has no such ports")
	}
	socks, err := bind("127.0.0.1", noAddresses(Mon), "")
	if err != nil {
		t.Fatal(err)
	}
	defer socks.close()
	for _, a := range socks.addrs {
		_, port, err := net.SplitHostPort(strings.TrimPrefix(a.Addr, "tcp://"))
		if n := number(port); err != nil || n < low || n >= high {
			t.Errorf("%s, expected %d to %d", a.Addr, low, high-1)
		}
	}
}

// If some daemons' directories are missing, the lab starts without those daemons.
func TestMissingDir(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.OSDs = 2
	l := up(t, f, opts)
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"osd.1", "mon.c"} {
		if err := os.RemoveAll(find(t, l, name).Folder); err != nil {
			t.Fatal(err)
		}
	}
	f.unhealthy = true // the cluster is unhealthy, because two daemons are down
	l = up(t, f, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect})
	for _, d := range list(t, l) {
		lost := d.Name == "osd.1" || d.Name == "mon.c"
		if (d.State == Running) == lost || slices.Contains(d.Faults, "its folder does not exist") != lost {
			t.Errorf("%+v", d)
		}
	}
	if err := l.Start(t.Context(), "osd.1"); err == nil || !strings.Contains(err.Error(), "does not exist: put it back, or replace the OSD") {
		t.Errorf("start: %v", err)
	}
	if _, err := os.Stat(find(t, l, "osd.1").Folder); err == nil {
		t.Error("a folder was made for osd.1")
	}
}
