package lab

import (
	"bytes"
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

	"zeph/internal/fault"
	"zeph/internal/run/runninglab"
	"zeph/internal/test/testenv"
)

func TestRules(t *testing.T) {
	s := &state{Groups: 20000}
	for i, name := range []string{"mon.a", "osd.0", "osd.1"} {
		kind, _, _ := strings.Cut(name, ".")
		s.add(&Daemon{Name: name, Kind: Kind(kind), Addresses: []Address{{"control", []string{"tcp://127.0.0.1:7000", "tcp://127.0.0.1:7001", "tcp://127.0.0.1:7002"}[i]}}})
	}
	const (
		from0   = "-p tcp -m connmark --mark 20032 -m conntrack --ctdir "
		from1   = "-p tcp -m connmark --mark 20033 -m conntrack --ctdir "
		reset   = "-p tcp --tcp-flags RST RST -j RETURN"
		refused = " -j REJECT --reject-with tcp-reset"
	)
	out1 := []string{
		from0 + "ORIGINAL -m multiport --dports 7002", // packets that osd.0 sends on connections it opened
		from1 + "REPLY -m multiport --sports 7001",    // packets that osd.0 sends on connections its peer opened
	}
	for _, tt := range []struct {
		cut  fault.Fault
		text string
		want []string
	}{
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, InFilter: true}, "partitioned from all other daemons and clients", []string{
			from0 + "ORIGINAL -j DROP", "-p tcp -m multiport --sports 7001 -j DROP",
			from0 + "REPLY -j DROP", "-p tcp -m multiport --dports 7001 -j DROP",
		}},
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, Way: fault.In, InFilter: true}, "blocked when receiving from all other daemons and clients", []string{from0 + "REPLY -j DROP", "-p tcp -m multiport --dports 7001 -j DROP"}},
		{fault.Fault{Verb: fault.Shrink, Side: []string{"osd.0"}, Way: fault.In}, "losing large packets when receiving from all other daemons and clients", []string{
			from0 + "REPLY -m length --length 1001:65535 -j DROP", "-p tcp -m multiport --dports 7001 -m length --length 1001:65535 -j DROP",
		}},
		{fault.Fault{Verb: fault.Block, Side: []string{"osd.0"}, Port: "control"}, "blocked at control", []string{"-p tcp --dport 7001 -j DROP"}},
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{"osd.1"}, Way: fault.Out, InFilter: true}, "blocked when sending to osd.1", []string{out1[0] + " -j DROP", out1[1] + " -j DROP"}},
		{fault.Fault{Verb: fault.Refuse, Side: []string{"osd.0"}, From: []string{"osd.1"}, Way: fault.Out}, "refusing connections when sending to osd.1", []string{reset, out1[0] + refused, out1[1] + refused}},
		{fault.Fault{Verb: fault.Delay, Side: []string{"osd.0"}, From: []string{"osd.1"}, Way: fault.Out, Queue: 7, Delay: time.Second, InFilter: true}, "delayed by 1s when sending to osd.1", []string{
			out1[0] + " -j NFQUEUE --queue-bypass --queue-num 7", out1[1] + " -j NFQUEUE --queue-bypass --queue-num 7",
		}},
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.1"}, From: []string{"osd.0", "mon.a"}, Way: fault.In, InFilter: true}, "blocked when receiving from osd.0, mon.a", []string{
			out1[0] + " -j DROP", out1[1] + " -j DROP",
			"-p tcp -m connmark --mark 20000 -m conntrack --ctdir ORIGINAL -m multiport --dports 7002 -j DROP",
			from1 + "REPLY -m multiport --sports 7000 -j DROP",
		}},
	} {
		got := s.filterRules([]fault.Fault{tt.cut})
		if marks := got[:3]; marks[1] != "-p tcp -m owner --gid-owner 20032 -m conntrack --ctdir ORIGINAL -j CONNMARK --set-mark 20032" {
			t.Errorf("marks %q", marks)
		}
		if !slices.Equal(got[3:], tt.want) {
			t.Errorf("%v:\n%s\nwant\n%s", tt.cut, strings.Join(got[3:], "\n"), strings.Join(tt.want, "\n"))
		}
		if tt.cut.Effect() != tt.text+", in the packet filter" {
			t.Errorf("%q, want %q", tt.cut, tt.text)
		}
	}
}

// dial connects to a daemon and returns the outcome as one word.
func dial(t *testing.T, d Daemon, want string) string {
	t.Helper()
	return outcome(net.DialTimeout("tcp", strings.TrimPrefix(d.Addresses[0].Addr, "tcp://"), patience(want)))
}

// patience returns the dial timeout. It is short if the test expects the dial to time out, and otherwise long enough
// for a busy machine.
func patience(want string) time.Duration {
	if want == "silence" {
		return 300 * time.Millisecond
	}
	return testenv.Patience
}

// outcome describes the result of a dial as one word.
func outcome(c net.Conn, err error) string {
	var slow net.Error
	switch {
	case err == nil:
		c.Close()
		return "open"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case errors.As(err, &slow) && slow.Timeout():
		return "silence"
	}
	return err.Error()
}

func TestCut(t *testing.T) {
	testenv.Needs(t, CanCut("127.0.0.1"))
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs, opts.Cuts = 1, 2, true
	l := up(t, f, opts)
	ctx := t.Context()
	seen := func(want string, faults ...string) {
		t.Helper()
		d := find(t, l, "osd.0")
		if got := dial(t, d, want); got != want || !slices.Equal(d.Faults, faults) {
			t.Errorf("%s with %q, want %s with %q", got, d.Faults, want, faults)
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cut := fault.Fault{Verb: fault.Cut, InFilter: true}.On("osd.0")
	partial := cut
	partial.From = []string{"osd.1"}
	refuse := fault.Fault{Verb: fault.Refuse, OfRun: true}.On("osd.0")
	seen("open")
	must(l.Inject(ctx, cut))
	seen("silence", cut.Effect())
	must(l.Kill(ctx, "osd.0"))
	must(l.Start(ctx, "osd.0")) // gets new ports
	seen("silence", cut.Effect())
	must(l.Undo(ctx, cut))
	seen("open")
	must(l.Inject(ctx, refuse))
	seen("refused", refuse.Effect())
	must(l.Undo(ctx, refuse))
	must(l.Inject(ctx, partial))
	seen("open", partial.Effect()) // still reachable, because only osd.1 is partitioned from osd.0
	if got := dial(t, find(t, l, "osd.1"), "open"); got != "open" {
		t.Errorf("osd.1: %s", got)
	}
	must(l.Inject(ctx, refuse))
	must(l.Inject(ctx, refuse))
	must(l.Undo(ctx, refuse)) // heals one of a run's two identical partitions
	must(l.Undo(ctx, cut))    // no effect, because no such partition exists
	seen("refused", partial.Effect(), refuse.Effect())
	must(l.Undo(ctx, refuse))
	seen("open", partial.Effect())
	must(l.Mend(ctx))
	seen("open")

	both := fault.Fault{Verb: fault.Refuse, Side: []string{"osd.0", "osd.1"}}
	must(l.Inject(ctx, both))
	seen("refused", both.Effect())
	listed, err := l.Faults()
	must(err)
	must(l.Undo(ctx, fault.Concerning(listed, []string{"osd.0"})[0]))
	seen("open")
	if got := dial(t, find(t, l, "osd.1"), "refused"); got != "refused" {
		t.Errorf("osd.1, which has not been healed: %s", got)
	}
	must(l.Inject(ctx, cut))
	for want, err := range map[string]error{
		"osd.7: no such daemon in this lab":       l.Inject(ctx, fault.Fault{Verb: fault.Cut, Side: []string{"osd.7"}, InFilter: true}),
		"osd.0: cannot be cut off from itself":    l.Inject(ctx, fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{"osd.0"}, InFilter: true}),
		"mon.x: no such daemon in this lab":       l.Inject(ctx, fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{"mon.x"}, InFilter: true}),
		"osd.1: its disk is not hung":             l.Unhang(ctx, "osd.1"),
		"osd.7: no such daemon in this lab again": l.Unhang(ctx, "osd.7"),
	} {
		if err == nil || err.Error() != strings.TrimSuffix(want, " again") {
			t.Errorf("%v, want %s", err, want)
		}
	}
	must(l.Down(ctx))
	if rules, _ := exec.Command("iptables-save").Output(); strings.Contains(string(rules), l.filter().chain()) {
		t.Errorf("left behind:\n%s", rules)
	}
}

// A new lab removes the stale iptables rules of a lab whose daemons exited without a call to Down.
func TestStaleRules(t *testing.T) {
	testenv.Needs(t, CanCut("127.0.0.1"))
	gone := &Lab{dir: t.TempDir() + "/a folder"}
	if err := gone.filter().Set([]string{"-p tcp -m owner --gid-owner 19999 -j DROP"}); err != nil {
		t.Fatal(err)
	}
	if err := removeStaleRules(); err != nil {
		t.Fatal(err)
	}
	if rules, _ := exec.Command("iptables-save").Output(); strings.Contains(string(rules), gone.filter().chain()) {
		t.Errorf("left behind:\n%s", rules)
	}
}

func TestReplace(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	ctx := t.Context()
	if err := l.Replace(ctx, "osd.0"); err == nil || !strings.Contains(err.Error(), "osd.0 is running") {
		t.Errorf("replace the disk of a running OSD: %v", err)
	}
	d := find(t, l, "osd.0")
	old := filepath.Join(d.Folder, "old")
	if err := errors.Join(os.WriteFile(old, nil, 0o644), l.Kill(ctx, "osd.0"), l.Replace(ctx, "osd.0")); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(old); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the old data still exists: %v", err)
	}
	if _, err := os.Stat(d.Log()); err != nil {
		t.Errorf("its log: %v", err)
	}
	if err := l.Start(ctx, "osd.0"); err != nil {
		t.Error(err)
	}
}

func TestHang(t *testing.T) {
	testenv.Needs(t, CanHang())
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	ctx := t.Context()
	seen := func(want State, faults ...string) {
		t.Helper()
		d := find(t, l, "osd.0")
		for end := time.Now().Add(testenv.Patience); d.State != want && time.Now().Before(end) && Sleep(ctx, pollInterval) == nil; {
			d = find(t, l, "osd.0") // poll, because strace briefly stops all threads when it attaches
		}
		if d.State != want || !slices.Equal(d.Faults, faults) {
			t.Errorf("%s with %q, want %s with %q", d.State, d.Faults, want, faults)
		}
	}
	if err := l.Hang(ctx, "osd.0"); err != nil {
		if strings.Contains(err.Error(), "not permitted") {
			testenv.Needs(t, err)
		}
		t.Fatal(err)
	}
	seen(Running, "disk hangs")
	const again = "osd.0: its disk is already hung; end that first: zeph chaos heal osd.0"
	if err := l.Slow(ctx, "osd.0", time.Second); err == nil || err.Error() != again {
		t.Error(err)
	}
	if err := l.Hang(ctx, "osd.0"); err == nil || err.Error() != again {
		t.Error(err)
	}
	holder := find(t, l, "osd.0").Strace
	for _, do := range []error{l.Unhang(ctx, "osd.0"), l.Hang(ctx, "osd.0"), l.Kill(ctx, "osd.0")} {
		if do != nil {
			t.Fatal(do)
		}
	}
	seen(Dead)
	if err := l.Start(ctx, "osd.0"); err != nil {
		t.Fatal(err)
	}
	seen(Running)
	if err := l.Hang(ctx, "osd.0"); err != nil {
		t.Fatal(err)
	}
	if err := l.Down(ctx); err != nil {
		t.Fatal(err)
	}
	seen(Stopped) // Down unblocked the hung disk first, so the daemon could exit on SIGTERM
	if _, there := runninglab.FindProcess(holder); there {
		t.Errorf("strace, pid %d, still runs", holder)
	}
}

// A process with I/O stuck on a hung disk may be unable to exit until the disk is unblocked. Until then, no other
// process can use the stuck process's files.
func TestExitWhileDiskHangs(t *testing.T) {
	testenv.Needs(t, CanHang())
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	if err := l.Hang(t.Context(), "osd.0"); err != nil {
		testenv.Needs(t, err)
	}
	d := find(t, l, "osd.0")
	await := func(what string, ok func() bool) {
		t.Helper()
		for end := time.Now().Add(testenv.Patience); !ok(); {
			if time.Now().After(end) || Sleep(t.Context(), pollInterval) != nil {
				t.Fatalf("gave up waiting: %s", what)
			}
		}
	}
	for _, step := range []struct {
		sig  syscall.Signal
		what string
		ok   func() bool
	}{
		{syscall.SIGUSR1, "it waits for its disk", func() bool { return slices.Contains(threadStates(d.Pid), "t") }},
		{syscall.SIGTERM, "it ends", func() bool { p, _ := runninglab.FindProcess(d.Pid); return p.Exiting || d.hasExited() }},
	} {
		if err := d.signal(step.sig); err != nil {
			t.Fatal(err)
		}
		await(step.what, step.ok)
	}
	if !d.hasExited() { // on some systems, SIGTERM has already unblocked the stuck thread
		if err := l.Unhang(t.Context(), "osd.0"); err != nil {
			t.Error(err)
		}
	}
	if now := find(t, l, "osd.0"); now.State != Dead {
		t.Errorf("after its disk was released it is %s", now.State)
	}
	// must succeed, because no other process has the OSD's files open
	if err := l.Start(t.Context(), "osd.0"); err != nil {
		t.Error(err)
	}
}

// threadStates returns the states of a process's threads.
func threadStates(pid int) (all []string) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, path := range threads {
		stat, _ := os.ReadFile(path)
		if f := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:])); len(f) > 0 {
			all = append(all, f[0])
		}
	}
	return all
}
