package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// StoryLine is one line of a run's story, a human-readable account of what was done to the cluster and how it reacted.
type StoryLine struct {
	At   time.Duration `json:"at"`  // time since Report.Began
	Who  string        `json:"who"` // step, fault, map, mons, pgs, health or sim
	Text string        `json:"text"`
}

// Share holds the availability statistics for one kind of fault. Each fault of that kind is charged with the period
// from its injection until the next fault of any kind.
type Share struct {
	Fault     string        `json:"fault"` // the kind of fault, or the verb of a step
	Times     int           `json:"times"`
	For       time.Duration `json:"for"`       // total time attributed to this kind
	Available int           `json:"available"` // fraction of For with every PG active, in thousandths
	Gap       time.Duration `json:"gap"`       // longest period in which some PG was inactive
	inactive  time.Duration // part of For in which some PG was inactive
	openGap   time.Duration // duration of the current gap, or 0
}

// narrator observes a run and writes a human-readable account of it (the story), without affecting the run.
type narrator struct {
	lines         []StoryLine
	markedDown    []MarkedDown
	m             *osdmap.Map
	leader        *Node
	inactive      int           // number of inactive PGs at the last poll
	inactiveSince time.Duration // when PGs became inactive
	uncleanSince  time.Duration // when PGs became unclean; -1 while all are clean
	toldWords     []string      // PG states mentioned since all PGs were last clean
	shares        []Share       // in order of each kind's first occurrence
	current       int           // 1 + the latest fault's index in shares; 0 before any fault
	lastLook      time.Duration
	health        struct {
		pending  bool
		codes    []string // nil if there was no reply
		known    bool
		claimMet []bool // for each expectation, whether its health code was reported at the expected time
	}
}

// narrate adds a line to the run's narrative.
func (c *Cluster) narrate(source, text string) { c.narrateAt(c.w.now, source, text) }

// narrateAt inserts a line into the narrative, for an event that may have been noticed only later.
func (c *Cluster) narrateAt(at time.Duration, source, text string) {
	line, i := StoryLine{at - c.began, source, text}, len(c.story.lines)
	for i > 0 && c.story.lines[i-1].At > line.At {
		i--
	}
	c.story.lines = slices.Insert(c.story.lines, i, line)
	if source == "step" {
		c.w.Note("scenario", "step", text)
	}
}

// countFault counts a fault. Availability from now until the next fault is attributed to this kind of fault.
func (c *Cluster) countFault(kind string) {
	t := &c.story
	i := slices.IndexFunc(t.shares, func(s Share) bool { return s.Fault == kind })
	if i < 0 {
		i = len(t.shares)
		t.shares = append(t.shares, Share{Fault: kind})
	}
	t.shares[i].Times++
	t.shares[i].openGap = 0
	t.current = i + 1
}

// startStory starts observing the cluster, for the rest of the run.
func (c *Cluster) startStory() {
	c.story.m, c.story.leader, c.story.uncleanSince = c.state().Map(), c.log.Leader(), -1
	c.story.lastLook = c.w.now
	c.story.health.claimMet = make([]bool, len(c.cfg.Expect))
	if c.cfg.Steps != nil {
		c.askHealth()
	}
	if c.opt.Quiet && c.cfg.Steps == nil {
		return
	}
	every := c.slowLookEvery()
	var look func()
	look = func() {
		c.narrateMap()
		c.narrateMons()
		// The end of an experiment moves its data back, which is a long story that nobody has asked for.
		if c.narratePGs(); !c.cfg.IsExperiment() || !c.strikeRun.faultsEnded {
			c.w.After(every, look)
		}
	}
	look()
}

// narrateMap adds the changes in the newest map to the run's narrative.
func (c *Cluster) narrateMap() {
	old, m := c.story.m, c.state().Map()
	if old == m {
		return
	}
	c.story.m = m
	var lines []string
	note := func(what string, o osdmap.OSDID) {
		if n := len(lines) - 1; n >= 0 && strings.HasSuffix(lines[n], " "+what) {
			lines[n] = strings.TrimSuffix(lines[n], " "+what) + ", " + o.String() + " " + what
			return
		}
		lines = append(lines, o.String()+" "+what)
	}
	for id, o := range m.OSDs() {
		was, _ := old.OSD(id)
		if was.Up && !o.Up {
			note("marked down", id)
			c.story.markedDown = append(c.story.markedDown, MarkedDown{id, c.w.now - c.began, !c.osds[id].Up()})
		}
	}
	for id, o := range m.OSDs() {
		was, known := old.OSD(id)
		switch {
		case !known && o.Up:
			note("joins", id)
		case !was.Up && o.Up:
			note("marked up", id)
		case was.Up && o.Up && was.UpFrom != o.UpFrom:
			note("up again after a restart", id)
		}
	}
	for id, o := range m.OSDs() {
		was, known := old.OSD(id)
		switch {
		case !known:
		case was.Weight != 0 && o.Weight == 0:
			note("goes out", id)
		case was.Weight == 0 && o.Weight != 0:
			note("comes in", id)
		case was.Weight != o.Weight:
			note("reweighted", id)
		}
	}
	if old.Flags() != m.Flags() {
		lines = append(lines, "flags: "+cmp.Or(m.Flags().String(), "none"))
	}
	for i := range c.pools {
		p, ok := m.Pool(c.pools[i].id)
		if was, known := old.Pool(c.pools[i].id); ok && known && (was.Size != p.Size || was.MinSize != p.MinSize || was.LeaseMS() != p.LeaseMS()) {
			lines = append(lines, fmt.Sprintf("pool %s: size %d, min_size %d, leases of %d ms", p.Name, p.Size, p.MinSize, p.LeaseMS()))
		}
	}
	for _, line := range lines {
		c.narrate("map", fmt.Sprintf("e%d: %s", m.Epoch(), line))
	}
}

// narrateMons adds changes of monitor leadership to the run's narrative.
func (c *Cluster) narrateMons() {
	l := c.log.Leader()
	if l == c.story.leader {
		return
	}
	c.story.leader = l
	if l == nil {
		c.narrate("mons", "no monitor leads")
		return
	}
	c.narrate("mons", l.name+" leads")
}

// narratePGs notes in the run's narrative when PGs become inactive or unclean, and when all are active or clean again.
func (c *Cluster) narratePGs() {
	t, now := &c.story, c.w.now
	inactive, unclean := 0, 0
	var fresh []string // PG states that the narrative has not mentioned yet
	example := ""
	ids := c.allPGs()
	for _, id := range ids {
		state := c.pgState(id)
		if state == "active+clean" {
			continue
		}
		stalls := !isActive(state) || strings.Contains(state, "laggy") || strings.Contains(state, "wait") && !strings.Contains(state, "_wait")
		// An OSD serves while it stores a new map, which takes long enough on a modeled disk to be seen every time.
		if stalls && !(c.w.machines != nil && c.canWrite(id)) {
			inactive++
			if example == "" {
				example = c.pgName(id) + ": " + state
			}
		}
		if !isClean(state) {
			unclean++
			fresh = c.story.newWords(fresh, state)
		}
	}
	took := func(since time.Duration) string { return (now - since).Round(10 * time.Millisecond).String() }
	switch {
	case inactive > 0 && t.inactive == 0:
		t.inactiveSince = now
		c.narrate("pgs", fmt.Sprintf("%d of %d are not active, such as %s", inactive, len(ids), example))
	case inactive == 0 && t.inactive > 0:
		c.narrate("pgs", "all are active again, after "+took(t.inactiveSince))
	case inactive > t.inactive:
		c.narrate("pgs", fmt.Sprintf("%d of %d are not active", inactive, len(ids)))
	}
	switch {
	case unclean > 0 && t.uncleanSince < 0:
		t.uncleanSince = now
	case unclean == 0 && t.uncleanSince >= 0:
		c.narrate("pgs", "all are active+clean, after "+took(t.uncleanSince))
		t.uncleanSince, t.toldWords = -1, nil
	}
	if len(fresh) > 0 {
		c.narrate("pgs", "some are now "+strings.Join(fresh, ", "))
	}
	if t.current > 0 && !c.strikeRun.faultsEnded {
		s := &t.shares[t.current-1]
		s.For += now - t.lastLook
		if inactive > 0 {
			s.inactive += now - t.lastLook
			s.openGap += now - t.lastLook
			s.Gap = max(s.Gap, s.openGap)
		} else {
			s.openGap = 0
		}
	}
	t.inactive, t.lastLook = inactive, now
}

// newWords appends to fresh each component of a PG state that the run's narrative has not mentioned since all PGs were
// last clean.
func (t *narrator) newWords(fresh []string, state string) []string {
	for word := range strings.SplitSeq(state, "+") {
		if slices.Contains([]string{"degraded", "undersized", "remapped", "backfilling", "recovering", "inconsistent", "wait", "laggy"}, word) && !slices.Contains(t.toldWords, word) {
			t.toldWords = append(t.toldWords, word)
			fresh = append(fresh, word)
		}
	}
	return fresh
}

// finishShares computes the availability for each kind of fault.
func (c *Cluster) finishShares() []Share {
	for i := range c.story.shares {
		if s := &c.story.shares[i]; s.For > 0 {
			s.Available = 1000 - int(1000*s.inactive/s.For)
			// The two are polled separately, and Report.Gap ends at the last poll that saw an inactive PG.
			s.Gap = min(s.Gap, c.observed.gap)
		}
	}
	return c.story.shares
}

// askHealth polls the monitors for the cluster's health twice a second.
func (c *Cluster) askHealth() {
	h := &c.story.health
	if c.strikeRun != nil && c.strikeRun.faultsEnded {
		return
	}
	every := 500 * time.Millisecond
	if c.cfg.IsExperiment() { // the health of thousands of PGs takes long to compute
		every = max(every, 5*c.slowLookEvery())
	}
	c.w.After(every, c.askHealth)
	if h.pending {
		return
	}
	h.pending = true
	c.operator.command(func(d objecter.Done) {
		h.pending = false
		var answer status.Health
		_, isReply := d.Body.(*wire.CommandReply)
		if d.Err != nil || !isReply || json.Unmarshal(d.Bulk, &answer) != nil || answer.Status == status.Unknown {
			c.noteHealth(nil, false)
			return
		}
		var codes []string
		for i := range answer.Checks {
			codes = append(codes, answer.Checks[i].Code)
		}
		slices.Sort(codes)
		c.noteHealth(codes, true)
	}, "health")
}

// noteHealth records a health reply. known is false if there was no reply or the monitors do not know the health.
func (c *Cluster) noteHealth(codes []string, known bool) {
	h := &c.story.health
	if known != h.known || !slices.Equal(codes, h.codes) {
		switch {
		case !known:
			c.narrate("health", "unknown")
		case len(codes) == 0:
			c.narrate("health", "HEALTH_OK")
		default:
			c.narrate("health", strings.Join(codes, " "))
		}
	}
	h.codes, h.known = codes, known
	for i := range c.cfg.Expect {
		if e := &c.cfg.Expect[i]; e.Kind == scenario.HealthSays && slices.Contains(codes, e.Code) && c.holds(&e.While) {
			h.claimMet[i] = true
		}
	}
}
