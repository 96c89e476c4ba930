package sim

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
)

// liveOf starts a live run of a scenario that is given as text.
func liveOf(t *testing.T, text string) *Live {
	t.Helper()
	s, err := scenario.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	l := NewLive(Options{Seed: 1, Scenario: s})
	if err := l.Begin(); err != nil {
		t.Fatal(err)
	}
	l.Advance(2 * time.Second)
	return l
}

// selectorsOf parses a list such as "osd.1, mon.a".
func selectorsOf(t *testing.T, list string) (all scenario.Selectors) {
	t.Helper()
	for text := range strings.SplitSeq(list, ", ") {
		if text == "" {
			continue
		}
		one, err := scenario.ParseSelector(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, one)
	}
	return all
}

// frameChecker samples the frames of a run, and compares what they say with what has happened.
type frameChecker struct {
	*Live
	t       *testing.T
	touched []string // the daemons that steps have acted on
	farEnd  []string // the OSDs that a partition has separated from those daemons, if it names any

	frame   *view.Frame
	at      time.Duration // when frame was taken, on the world's clock
	checked int           // the number of operations that had ended by then
}

const frameStep = 100 * time.Millisecond

func (c *frameChecker) do(s scenario.Step) {
	c.t.Helper()
	if err := c.Do(s); err != nil {
		c.t.Fatal(err)
	}
	c.frame = nil // the previous frame says nothing about the time after a step
}

// sample checks frames for some time, and then until the cluster is healthy if settles is set.
func (c *frameChecker) sample(least time.Duration, settles bool) {
	c.t.Helper()
	start := c.Now()
	for c.Now() < start+least || (settles && c.frame.Verdict.Level != view.Good) {
		if c.Now() > start+time.Minute {
			c.t.Fatalf("the cluster does not settle: %+v", c.frame.Verdict)
		}
		c.Advance(c.Now() + frameStep)
		f := c.Frame(0, "")
		c.checkBlame(f)
		c.checkPartitioned(f)
		c.checkBlocked(f)
		c.frame, c.at, c.checked = f, c.c.w.now, len(c.r.clients.ledger.history)
	}
}

var (
	daemonName = regexp.MustCompile(`(osd|mon)\.\w+`)
	// blame matches the daemons that a headline calls dead, paused or cut off. Which ones are down is the monitors' say.
	blame = regexp.MustCompile(`((osd|mon)\.\w+(, | and )?)+ (is|are) (dead|paused|hung|stuck|cut off)`)
)

func (c *frameChecker) checkBlame(f *view.Frame) {
	c.t.Helper()
	v := f.Verdict
	blamed := daemonName.FindAllString(strings.Join(blame.FindAllString(v.Headline+"; "+v.Detail, -1), " "), -1)
	for _, d := range f.Daemons {
		if d.State == view.Dead || d.Cut == view.CutOff || d.Cut == view.CutPartly {
			blamed = append(blamed, d.Name)
		}
	}
	for _, name := range blamed {
		if !slices.Contains(c.touched, name) {
			c.t.Fatalf("%v: the frame blames %s, but only %v were touched: %+v", c.Now(), name, c.touched, v)
		}
	}
	isUnnoticed := func(n status.TreeNode) bool { return n.Status == "up" && slices.Contains(c.touched, n.Name) }
	if strings.Contains(v.Detail, "not noticed") && !slices.ContainsFunc(f.Tree.Nodes, isUnnoticed) {
		c.t.Fatalf("%v: the monitors have noticed all of %v: %+v", c.Now(), c.touched, v)
	}
}

// checkPartitioned checks the daemons that are shown as partitioned because the monitors miss them. That is true of
// either end of a broken link, since either may be marked down, but of no other daemon.
func (c *frameChecker) checkPartitioned(f *view.Frame) {
	c.t.Helper()
	if f.Status == nil {
		return
	}
	for _, d := range f.Daemons {
		isDown := slices.ContainsFunc(f.Status.OSDs.Down, func(g status.Going) bool { return g.OSD.String() == d.Name })
		isMissed := isDown || slices.Contains(f.Status.Mons.Missing, strings.TrimPrefix(d.Name, "mon."))
		if isMissed && d.Cut != "" && !slices.Contains(c.touched, d.Name) && !slices.Contains(c.farEnd, d.Name) {
			c.t.Fatalf("%v: %+v is shown as partitioned, but only %v were touched: %+v", c.Now(), d, c.touched, f.Verdict)
		}
	}
}

// blockedIn returns the PGs that a frame calls blocked for writes.
func blockedIn(f *view.Frame) []string {
	if f == nil || f.PGs == nil || strings.HasPrefix(f.Verdict.Clients.Text, "Cannot read in") {
		return nil
	}
	blocked := slices.Clone(f.Unnoticed)
	for _, p := range f.PGs.PGs {
		if !status.Serves(p.State) && p.State != "unknown" {
			blocked = append(blocked, p.PG)
		}
	}
	return blocked
}

// checkBlocked looks for a write that has started and succeeded between two frames that both call its PG blocked.
func (c *frameChecker) checkBlocked(f *view.Frame) {
	c.t.Helper()
	before, now := blockedIn(c.frame), blockedIn(f)
	var n int
	if _, err := fmt.Sscanf(f.Verdict.Clients.Text, "Blocked in %d", &n); err == nil && n > len(now) {
		c.t.Fatalf("%v: %q, but the blocked PGs are %v", c.Now(), f.Verdict.Clients.Text, now)
	}
	for _, op := range c.r.clients.ledger.history[c.checked:] {
		if op.Kind == history.Read || op.Outcome != history.Done || op.Begin < c.at {
			continue
		}
		if pg := c.c.pgOf(op.Object).String(); slices.Contains(before, pg) && slices.Contains(now, pg) {
			c.t.Fatalf("%v: a write to pg %s has succeeded, which is called blocked: %+v", c.Now(), pg, f.Verdict)
		}
	}
}

// TestFramesBlameOnlyWhatWasHit injects each kind of fault into each kind of target, and undoes it.
func TestFramesBlameOnlyWhatWasHit(t *testing.T) {
	t.Parallel()
	const cluster = `
cluster: {mons: 3, osds: 6, osd_hosts: [h1, h1, h2, h2, h0, h0], host_racks: [r0, r1, r1], pg_num: 8, size: 2, min_size: 1}
workload: {writers: 8, readers: 0, objects: 24, think: 60ms}`
	type fault struct {
		step scenario.Step
		undo string
	}
	faults := map[string]fault{
		"kill":          {scenario.Step{Do: "kill"}, "start"},
		"power":         {scenario.Step{Do: "kill", Power: true}, "start"},
		"stop":          {scenario.Step{Do: "stop"}, "start"},
		"pause":         {scenario.Step{Do: "pause"}, "resume"},
		"cut":           {scenario.Step{Do: "cut"}, "heal"},
		"cut out":       {scenario.Step{Do: "cut", Way: "out"}, "heal"},
		"cut in":        {scenario.Step{Do: "cut", Way: "in"}, "heal"},
		"cut from one":  {scenario.Step{Do: "cut", From: selectorsOf(t, "osd.5")}, "heal"},
		"cut from mons": {scenario.Step{Do: "cut", From: selectorsOf(t, "all mons")}, "heal"},
		"refuse":        {scenario.Step{Do: "refuse"}, "heal"},
		"delay":         {scenario.Step{Do: "delay", By: 20 * time.Millisecond}, "heal"},
		"drop":          {scenario.Step{Do: "drop", Loss: new(scenario.Percent(500))}, "heal"},
		"hang":          {scenario.Step{Do: "hang"}, "resume"},
		"stick":         {scenario.Step{Do: "stick", For: 6 * time.Second}, ""},
		"slow":          {scenario.Step{Do: "slow", By: 20 * time.Millisecond, For: 6 * time.Second}, ""},
	}
	targets := map[string]string{
		"osd.1": "osd.1", "host h1": "osd.0 osd.1", "rack r1": "osd.0 osd.1 osd.2 osd.3", "leader": "", "follower": "",
	}
	for name, fault := range faults {
		for target, daemons := range targets {
			if daemons == "" && slices.Contains([]string{"hang", "slow", "stick"}, name) {
				continue
			}
			t.Run(name+" "+target, func(t *testing.T) {
				t.Parallel()
				if name != "cut" {
					testenv.Long(t, "simulates every kind of fault")
				}
				c := &frameChecker{Live: liveOf(t, cluster), t: t, touched: strings.Fields(daemons)}
				on := target
				if daemons == "" {
					mons := c.Frame(0, "").Status.Mons
					i := slices.IndexFunc(mons.Quorum, func(m string) bool { return (m == mons.Leader) == (target == "leader") })
					on = "mon." + mons.Quorum[i]
					c.touched = []string{on}
				}
				if name == "cut from one" {
					c.farEnd = []string{"osd.5"}
				}
				step := fault.step
				step.On = selectorsOf(t, on)
				c.do(step)
				c.sample(6*time.Second, false)
				if fault.undo != "" {
					c.do(scenario.Step{Do: fault.undo, On: step.On})
				}
				c.sample(time.Second, true)
			})
		}
	}
}

func TestFramesOfANewHost(t *testing.T) {
	t.Parallel()
	c := &frameChecker{Live: liveOf(t, "cluster: {osds: 6, hosts: 3, pg_num: 8}\nworkload: {think: 100ms}"), t: t}
	c.do(scenario.Step{Do: "add", Count: 2, On: selectorsOf(t, "host h3")})
	c.sample(2*time.Second, true)
}

// keysOn counts the objects in an OSD's store.
func keysOn(t *testing.T, c *Cluster, osd osdmap.OSDID) int {
	t.Helper()
	items, _, err := c.osds[osd].Store().List(store.Key{Pool: 1}, store.Key{Pool: 2}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return len(items)
}

// A drained OSD is in no PG's up set, but holds its replicas until they have been copied.
func TestFrameOfADrainedHost(t *testing.T) {
	t.Parallel()
	c := &frameChecker{Live: liveOf(t, "cluster: {osds: 5, osd_hosts: [h1, h1, h2, h3, h0], pg_num: 8}\nworkload: {objects: 40, think: 50ms}"), t: t}
	held := func() int {
		for _, use := range c.frame.Use.OSDs[:2] {
			if keys := keysOn(t, c.c, use.ID); (*use.Held == 0) != (keys == 0) || use.PGs != 0 {
				t.Errorf("%v: the frame has %+v, but the OSD holds %d objects", c.Now(), use, keys)
			}
		}
		return *c.frame.Use.OSDs[0].Held + *c.frame.Use.OSDs[1].Held
	}
	c.do(scenario.Step{Do: "flag", Flag: "norecover", For: 5 * time.Second})
	c.do(scenario.Step{Do: "flag", Flag: "nobackfill", For: 5 * time.Second})
	c.do(scenario.Step{Do: "drain", On: selectorsOf(t, "host h1")})
	c.sample(4*time.Second, false)
	if held() == 0 {
		t.Error("the host is empty, although nothing may be copied")
	}
	c.sample(10*time.Second, true)
	if n := held(); n != 0 {
		t.Errorf("the host still holds %d PGs", n)
	}
}

// A new member of an erasure-coded PG has a shard number long before it has the shard.
func TestFrameOfMissingShards(t *testing.T) {
	t.Parallel()
	c := &frameChecker{Live: liveOf(t, "cluster: {osds: 6, k: 2, size: 3, min_size: 2, pg_num: 1}\nworkload: {objects: 8, think: 50ms}"), t: t}
	c.do(scenario.Step{Do: "load", To: "off"})
	c.do(scenario.Step{Do: "flag", Flag: "norecover"})
	c.do(scenario.Step{Do: "flag", Flag: "nobackfill"})
	c.sample(time.Second, false)
	for _, id := range c.frame.PGs.PGs[0].Acting[1:] {
		c.touched = append(c.touched, id.String())
		for _, verb := range []string{"kill", "out"} {
			c.do(scenario.Step{Do: verb, On: selectorsOf(t, id.String())})
			c.sample(3*time.Second, false)
		}
	}
	pg, v := c.frame.PGs.PGs[0], c.frame.Verdict
	for _, id := range pg.Acting {
		if keys := keysOn(t, c.c, id); slices.Contains(pg.Lacking, id) != (keys == 0) {
			t.Errorf("%v has %d objects, but the members that are missing some are %v", id, keys, pg.Lacking)
		}
	}
	if len(pg.Lacking) != 2 || v.Data.Text != "Not confirmed in 1 of 1 PG" || v.Clients.Level == view.Good {
		t.Errorf("with one shard left, %v are missing objects, and the verdict is %+v", pg.Lacking, v)
	}
}
