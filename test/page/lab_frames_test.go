package page

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/testenv"
	"zeph/internal/view"
	"zeph/pkg/client"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// writes records the successful writes to each PG.
type writes struct {
	sync.Mutex
	done map[string][]span
}

// span is a period in milliseconds, by the clock of frames.
type span struct{ start, end int64 }

// demoPool connects to the lab until the test ends, and returns its first pool.
func (l *lab) demoPool() client.Pool {
	l.t.Helper()
	c, err := client.Open(l.t.Context(), func(o *client.OpenOptions) { o.ClusterFile = l.clusterFile() })
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = c.Close() })
	pool, err := c.Pool(l.t.Context(), "demo")
	if err != nil {
		l.t.Fatal(err)
	}
	return pool
}

// keepWriting writes to every PG of a pool until the test ends.
func keepWriting(t *testing.T, pool client.Pool) *writes {
	ctx := t.Context()
	var writers sync.WaitGroup
	t.Cleanup(writers.Wait)
	m, err := pool.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		t.Fatal(err)
	}
	inMap, _ := m.Pool(pool.ID())
	names := make(map[string]string) // by PG
	for i := 0; len(names) < int(inMap.PGNum); i++ {
		name := fmt.Sprint("object", i)
		names[placement.Object{Name: name}.PG(&inMap).String()] = name
	}
	w := &writes{done: make(map[string][]span)}
	for pg, name := range names {
		writers.Go(func() { w.repeat(ctx, pool, pg, name) })
	}
	return w
}

func (w *writes) repeat(ctx context.Context, pool client.Pool, pg, name string) {
	for pace := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-pace {
		start := time.Now().UnixMilli()
		if _, err := pool.WriteAt(ctx, name, 0, []byte("x")); err == nil {
			w.Lock()
			w.done[pg] = append(w.done[pg], span{start, time.Now().UnixMilli()})
			w.Unlock()
		}
	}
}

// within reports whether a write to a PG has started and succeeded in a period.
func (w *writes) within(pg string, period span) bool {
	w.Lock()
	defer w.Unlock()
	return slices.ContainsFunc(w.done[pg], func(s span) bool { return s.start > period.start && s.end < period.end })
}

// frameWatcher compares a lab's frames with what the test has done to it.
type frameWatcher struct {
	*lab
	writes  *writes
	touched []string // the daemons that frames may blame
}

// blame matches the daemons that a verdict calls dead, paused or cut off.
var blame = regexp.MustCompile(`((osd|mon)\.\w+(, | and )?)+ (is|are) (dead|paused|stuck|cut off)`)

// until checks frames until one meets a condition.
func (w *frameWatcher) until(what string, isMet func(*view.Frame) bool) {
	w.t.Helper()
	blockedSince := make(map[string]int64)
	for last, end := w.frame(), time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			w.t.Fatalf("gave up waiting until %s: %+v", what, last.Verdict)
		}
		f := w.frame()
		if f.TimeMS == last.TimeMS {
			continue
		}
		w.checkWords(f)
		before := blockedSince
		blockedSince = make(map[string]int64)
		for _, pg := range blockedIn(f) {
			blockedSince[pg] = cmp.Or(before[pg], f.TimeMS)
			if w.writes.within(pg, span{blockedSince[pg], last.TimeMS}) { // the poll for f has started after that
				w.t.Fatalf("%s: a write to pg %s has succeeded, which is called blocked: %+v", what, pg, f.Verdict)
			}
		}
		last = f
		if isMet(f) {
			return
		}
	}
}

// blockedIn returns the PGs that a frame's verdict calls blocked.
func blockedIn(f *view.Frame) []string {
	if !strings.HasPrefix(f.Verdict.Clients.Text, "Blocked in") {
		return nil
	}
	blocked := slices.Clone(f.Unnoticed)
	for _, p := range f.PGs.PGs {
		isPeering := status.HasState(p.State, "peering") || status.HasState(p.State, "activating")
		mayBeOver := isPeering && !status.HasState(p.State, "stale")
		if p.State != "unknown" && !mayBeOver && !status.Serves(p.State) {
			blocked = append(blocked, p.PG)
		}
	}
	return blocked
}

func (w *frameWatcher) frame() *view.Frame {
	w.t.Helper()
	reply, err := http.Get(w.page + "/api/frame")
	if err != nil {
		w.t.Fatal(err)
	}
	defer reply.Body.Close()
	f := new(view.Frame)
	if err := json.NewDecoder(reply.Body).Decode(f); err != nil {
		w.t.Fatal(err)
	}
	return f
}

func (w *frameWatcher) checkWords(f *view.Frame) {
	w.t.Helper()
	v := f.Verdict
	said := strings.Fields(strings.ReplaceAll(strings.Join(blame.FindAllString(v.Headline+"; "+v.Detail, -1), " "), ",", ""))
	for _, d := range f.Daemons {
		isBlamed := d.State == view.Dead || d.Cut == view.CutOff || slices.Contains(said, d.Name)
		if isBlamed && !slices.Contains(w.touched, d.Name) {
			w.t.Fatalf("the frame blames %+v, but only %v were touched: %+v", d, w.touched, v)
		}
	}
	isStuck := func(p status.PG) bool { return !status.Serves(p.State) && p.Epoch >= p.Interval && p.Seconds > 1 }
	if strings.HasPrefix(v.Clients.Text, "Blocked in") && len(blockedIn(f)) == 0 && !slices.ContainsFunc(f.PGs.PGs, isStuck) {
		w.t.Fatalf("PGs are called blocked without a current report: %+v", v)
	}
}

// isNoticed reports whether the monitors miss all of some daemons, and know the state of every PG.
func isNoticed(f *view.Frame, daemons []string) bool {
	if f.Status == nil || !f.Status.Known {
		return false
	}
	var missed []string
	for _, name := range f.Status.Mons.Missing {
		missed = append(missed, "mon."+name)
	}
	for _, g := range f.Status.OSDs.Down {
		missed = append(missed, g.OSD.String())
	}
	return !slices.ContainsFunc(daemons, func(name string) bool { return !slices.Contains(missed, name) })
}

func isWell(f *view.Frame) bool { return f.Verdict.Level == view.Good }

// TestFramesOfALab injects faults into a lab under load, and checks its frames until it has settled. The simulator's
// tests do the same for all verbs.
func TestFramesOfALab(t *testing.T) {
	testenv.Long(t, "waits for the monitors to notice many faults")
	l := startLab(t, "mon/mon_osd_down_out_interval=1h")
	w := &frameWatcher{lab: l, writes: keepWriting(t, l.demoPool())}
	zeph := func(line string) { l.zeph(append(strings.Fields(line), "--cluster", l.clusterFile())...) }
	w.until("the lab is healthy", isWell)
	for _, c := range []struct{ fault, daemons string }{
		{"cut r1", "osd.0 osd.1 osd.2 osd.3"},
		{"cut h1 --from others", "osd.0 osd.1"},
		{"cut FOLLOWER", "FOLLOWER"},
		{"cut LEADER", "LEADER"},
		{"pause osd.3", "osd.3"},
		{"kill h2", "osd.2 osd.3"},
		{"stop LEADER", "LEADER"},
		{"cut osd.4 --hidden", "osd.4"},
		{"kill osd.5 --hidden", "osd.5"},
	} {
		mons := w.frame().Status.Mons
		follower := mons.Quorum[(slices.Index(mons.Quorum, mons.Leader)+1)%len(mons.Quorum)]
		names := strings.NewReplacer("LEADER", "mon."+mons.Leader, "FOLLOWER", "mon."+follower)
		daemons := strings.Fields(names.Replace(c.daemons))
		w.touched = daemons
		if strings.HasSuffix(c.fault, "--hidden") {
			w.touched = nil
		}
		zeph("chaos " + names.Replace(c.fault))
		w.until(c.fault+" is noticed", func(f *view.Frame) bool { return isNoticed(f, daemons) })
		w.touched = daemons
		zeph("chaos heal")
		w.until(c.fault+" is healed", isWell)
	}

	w.touched = []string{"osd.1"}
	killFromOutside(t, l, "osd.1")
	w.until("the kill is noticed", func(f *view.Frame) bool { return isNoticed(f, w.touched) })
	l.zeph("lab", "osd", "start", "1", "--dir", l.dir)
	w.until("osd.1 is back", isWell)

	w.touched = nil
	added := make(chan error, 1)
	go func() {
		added <- exec.Command(filepath.Join(l.bin, "zeph"), "lab", "osd", "add", "--dir", l.dir).Run()
	}()
	w.until("osd.6 has joined", func(f *view.Frame) bool { return isWell(f) && f.Status.OSDs.Up == 7 })
	if err := <-added; err != nil {
		t.Fatal(err)
	}
}

// killFromOutside kills a daemon without telling the lab.
func killFromOutside(t *testing.T, l *lab, name string) {
	t.Helper()
	var list struct {
		Daemons []struct {
			Name string
			Pid  int
		}
	}
	if err := json.Unmarshal([]byte(l.zeph("lab", "ls", "-o", "json", "--dir", l.dir)), &list); err != nil {
		t.Fatal(err)
	}
	for _, d := range list.Daemons {
		if d.Name != name {
			continue
		}
		p, err := os.FindProcess(d.Pid)
		if err == nil {
			err = p.Kill()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
