package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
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

// story is the human-readable account of a run. Any part may add lines to it.
type story struct {
	c     *Cluster
	lines []StoryLine
}

// narrator observes a run without affecting it, and adds to the story how the cluster reacts.
type narrator struct {
	c     *Cluster
	story *story

	markedDown    []MarkedDown
	m             *osdmap.Map
	leader        *Node
	inactive      int           // number of inactive PGs at the last poll
	inactiveSince time.Duration // when PGs became inactive
	uncleanSince  time.Duration // when PGs became unclean; -1 while all are clean
	mentioned     []string      // PG states mentioned since all PGs were last clean
	shares        []Share       // in order of each kind's first occurrence
	current       int           // 1 + the latest fault's index in shares; 0 before any fault
	lastPoll      time.Duration
}

// narrate adds a line to the run's narrative.
func (s *story) narrate(source, text string) { s.narrateAt(s.c.w.now, source, text) }

// narrateAt inserts a line into the narrative, for an event that may have been noticed only later.
func (s *story) narrateAt(at time.Duration, source, text string) {
	line, i := StoryLine{at - s.c.began, source, text}, len(s.lines)
	for i > 0 && s.lines[i-1].At > line.At {
		i--
	}
	s.lines = slices.Insert(s.lines, i, line)
	if source == "step" {
		s.c.w.Note("scenario", "step", text)
	}
}

// countFault counts a fault. Availability from now until the next fault is attributed to this kind of fault.
func (n *narrator) countFault(kind string) {
	i := slices.IndexFunc(n.shares, func(s Share) bool { return s.Fault == kind })
	if i < 0 {
		i = len(n.shares)
		n.shares = append(n.shares, Share{Fault: kind})
	}
	n.shares[i].Times++
	n.shares[i].openGap = 0
	n.current = i + 1
}

// uncountFault takes back countFault for a step that has turned out to have no effect.
func (n *narrator) uncountFault(kind string) {
	n.shares[slices.IndexFunc(n.shares, func(s Share) bool { return s.Fault == kind })].Times--
}

// start starts observing the cluster, for the rest of the run.
func (n *narrator) start() {
	n.m, n.leader, n.uncleanSince = n.c.state().Map(), n.c.log.Leader(), -1
	n.lastPoll = n.c.w.now
	if n.c.opt.Quiet && n.c.cfg.Steps == nil {
		return
	}
	every := n.c.slowPollInterval()
	var poll func()
	poll = func() {
		n.narrateMap()
		n.narrateMons()
		n.narratePGs()
		// The end of an experiment moves its data back, which is a long story that nobody has asked for.
		if !n.c.cfg.IsExperiment() || !n.c.faultsEnded {
			n.c.w.After(every, poll)
		}
	}
	poll()
}

// narrateMap adds the changes in the newest map to the run's narrative.
func (n *narrator) narrateMap() {
	old, m := n.m, n.c.state().Map()
	if old == m {
		return
	}
	n.m = m
	var lines []string
	note := func(what string, o osdmap.OSDID) {
		if i := len(lines) - 1; i >= 0 && strings.HasSuffix(lines[i], " "+what) {
			lines[i] = strings.TrimSuffix(lines[i], " "+what) + ", " + o.String() + " " + what
			return
		}
		lines = append(lines, o.String()+" "+what)
	}
	for id, o := range m.OSDs() {
		was, _ := old.OSD(id)
		if was.Up && !o.Up {
			note("marked down", id)
			// If the OSD has restarted, it is still the dead incarnation that was marked down.
			isAlive := n.c.osds[id].Up() && uint64(n.c.osds[id].GID()) == o.GID
			n.markedDown = append(n.markedDown, MarkedDown{id, n.c.w.now - n.c.began, !isAlive})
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
	for i := range n.c.pools {
		p, ok := m.Pool(n.c.pools[i].id)
		if was, known := old.Pool(n.c.pools[i].id); ok && known && (was.Size != p.Size || was.MinSize != p.MinSize || was.LeaseMS() != p.LeaseMS()) {
			lines = append(lines, fmt.Sprintf("pool %s: size %d, min_size %d, leases of %d ms", p.Name, p.Size, p.MinSize, p.LeaseMS()))
		}
	}
	for _, line := range lines {
		n.story.narrate("map", fmt.Sprintf("e%d: %s", m.Epoch(), line))
	}
}

// narrateMons adds changes of monitor leadership to the run's narrative.
func (n *narrator) narrateMons() {
	l := n.c.log.Leader()
	if l == n.leader {
		return
	}
	n.leader = l
	if l == nil {
		n.story.narrate("mons", "no monitor leads")
		return
	}
	n.story.narrate("mons", l.name+" leads")
}

// narratePGs notes in the run's narrative when PGs become inactive or unclean, and when all are active or clean again.
func (n *narrator) narratePGs() {
	now := n.c.w.now
	inactive, unclean := 0, 0
	var fresh []string // PG states that the narrative has not mentioned yet
	example := ""
	ids := n.c.allPGs()
	for _, id := range ids {
		state := n.c.pgState(id)
		if state == "active+clean" {
			continue
		}
		waits := strings.Contains(state, "wait") && !strings.Contains(state, "_wait")
		stalls := !isActive(state) || strings.Contains(state, "laggy") || waits
		if stalls && !n.c.servesOnOldMap(id) {
			inactive++
			if example == "" {
				example = n.c.pgName(id) + ": " + state
			}
		}
		if !isClean(state) {
			unclean++
			fresh = n.newWords(fresh, state)
		}
	}
	took := func(since time.Duration) string { return (now - since).Round(10 * time.Millisecond).String() }
	switch {
	case inactive > 0 && n.inactive == 0:
		n.inactiveSince = now
		n.story.narrate("pgs", fmt.Sprintf("%d of %d are not active, such as %s", inactive, len(ids), example))
	case inactive == 0 && n.inactive > 0:
		n.story.narrate("pgs", "all are active again, after "+took(n.inactiveSince))
	case inactive > n.inactive:
		n.story.narrate("pgs", fmt.Sprintf("%d of %d are not active", inactive, len(ids)))
	}
	switch {
	case unclean > 0 && n.uncleanSince < 0:
		n.uncleanSince = now
	case unclean == 0 && n.uncleanSince >= 0:
		n.story.narrate("pgs", "all are active+clean, after "+took(n.uncleanSince))
		n.uncleanSince, n.mentioned = -1, nil
	}
	if len(fresh) > 0 {
		n.story.narrate("pgs", "some are now "+strings.Join(fresh, ", "))
	}
	if n.current > 0 && !n.c.faultsEnded {
		s := &n.shares[n.current-1]
		s.For += now - n.lastPoll
		if inactive > 0 {
			s.inactive += now - n.lastPoll
			s.openGap += now - n.lastPoll
			s.Gap = max(s.Gap, s.openGap)
		} else {
			s.openGap = 0
		}
	}
	n.inactive, n.lastPoll = inactive, now
}

// newWords appends to fresh each component of a PG state that the run's narrative has not mentioned since all PGs were
// last clean.
func (n *narrator) newWords(fresh []string, state string) []string {
	for word := range strings.SplitSeq(state, "+") {
		if slices.Contains([]string{"degraded", "undersized", "remapped", "backfilling", "recovering", "inconsistent", "wait", "laggy"}, word) && !slices.Contains(n.mentioned, word) {
			n.mentioned = append(n.mentioned, word)
			fresh = append(fresh, word)
		}
	}
	return fresh
}

// finishShares computes the availability for each kind of fault, given the longest gap of the whole run.
func (n *narrator) finishShares(longestGap time.Duration) []Share {
	for i := range n.shares {
		if s := &n.shares[i]; s.For > 0 {
			s.Available = 1000 - int(1000*s.inactive/s.For)
			// The two are polled separately, and Report.Gap ends at the last poll that saw an inactive PG.
			s.Gap = min(s.Gap, longestGap)
		}
	}
	return slices.DeleteFunc(slices.Clone(n.shares), func(s Share) bool { return s.Times == 0 })
}
