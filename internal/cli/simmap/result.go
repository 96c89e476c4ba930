package simmap

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/space"
	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/text/units"
)

const (
	checkFactor = 4    // the check has this many times fewer objects
	tolerance   = 0.25 // for the difference between the two estimates
)

// CheckScale repeats a run with less data, and adds the second estimate of the time at full size to the run's report.
// It does nothing unless the run has extrapolated a time. A policy's process serves only one run.
func CheckScale(o sim.Options, r *sim.Report) {
	if r.Measured == nil || r.Measured.Map == nil || !r.OK {
		return
	}
	m := r.Measured.Map
	if m.FullSeconds == nil || m.Scale == 1 || o.Scenario.Map.SkipCheck || o.Policy != nil {
		return
	}
	m.Check = &measure.ScaleCheck{Scale: m.Scale * checkFactor}
	smaller := *o.Scenario
	if setScale(&smaller, m.Check.Scale) != nil || smaller.Validate() != nil {
		return // too little data is left, so the check has no estimate
	}
	o.Scenario, o.Trace, o.Quiet = &smaller, nil, true
	if progress := o.Progress; progress != nil {
		o.Progress = func(p sim.Progress) bool {
			if p.Phase != sim.Preloading {
				p.Phase = "scale check, " + p.Phase
			}
			return progress(p)
		}
	}
	again := sim.Run(o)
	for _, v := range again.Violations {
		v.Text = fmt.Sprintf("with map.scale %d: %s", m.Check.Scale, v.Text)
		r.OK, r.Violations = false, append(r.Violations, v)
	}
	if again.OK && again.Measured != nil {
		m.Check.FullSeconds = again.Measured.Map.FullSeconds
	}
}

// Line is a statement about a result.
type Line struct{ Label, Text string }

// Explain describes runs of one scenario, which differ only in their seeds. It returns nil if they had no map.
func Explain(runs ...*measure.Result) []Line {
	if len(runs) == 0 || runs[0].Map == nil {
		return nil
	}
	m := runs[0].Map
	lines := []Line{{"full size", fullSize(runs) + caveat(m)}, {"scale", scaleText(m)}, {"moved", moved(runs)}}
	if s := Space(runs...); s != nil {
		lines = append(lines, Line{"space", space.Verdict(s)})
	}
	if Space(runs...).IsShort() && m.FullSeconds != nil {
		lines[0].Text = "if there were enough space, " + lines[0].Text
	}
	lines = append(lines, shortLines(runs)...)
	if text := felt(runs); text != "" {
		lines = append(lines, Line{"felt", text})
	}
	return lines
}

// scaleText states which objects stand for the data.
func scaleText(m *measure.Map) string {
	objects := func(n, size int) string {
		return units.CountText(n, "object") + " of " + units.SizeText(uint64(size))
	}
	text := objects(m.Objects, m.ObjectSize)
	if slices.ContainsFunc(m.Pools, func(p measure.PoolData) bool { return p.ObjectSize != m.ObjectSize }) {
		var parts []string
		for _, p := range m.Pools {
			parts = append(parts, objects(p.Objects, p.ObjectSize)+" in "+p.Name)
		}
		text = strings.Join(parts, ", ")
	}
	return fmt.Sprintf("1:%d, so %s stand for %s; simulated disks never fill up", m.Scale, text,
		units.SizeText(m.Bytes))
}

// shortLines names the PGs that could not be clean at the start, and those that stay so in the run that has the most.
func shortLines(runs []*measure.Result) (lines []Line) {
	count := func(r *measure.Result) int {
		return r.Map.CountAtEnd(measure.Unreadable, measure.Inactive, measure.Undersized, measure.Remapped)
	}
	m := slices.MaxFunc(runs, func(a, b *measure.Result) int { return count(a) - count(b) }).Map
	for _, s := range m.ShortAtStart {
		lines = append(lines, Line{"at first", shortText(&s)})
	}
	for _, s := range m.ShortAtEnd {
		lines = append(lines, Line{"in the end", shortText(&s)})
	}
	if m.ShortAtStart != nil && m.ShortAtEnd == nil && !runs[0].IsRecoveryCut() {
		lines = append(lines, Line{"in the end", "all PGs are clean"})
	}
	return lines
}

func shortText(s *measure.Shortfall) string {
	const named = 3
	pgs := strings.Join(s.PGs[:min(named, len(s.PGs))], ", ")
	if len(s.PGs) > named {
		pgs += fmt.Sprintf(" and %d more", len(s.PGs)-named)
	}
	state := fmt.Sprintf("undersized, serving with %d of %d OSDs", s.Acting, s.Size)
	switch s.State {
	case measure.Unreadable:
		state = fmt.Sprintf("INACTIVE or unreadable, with the data on %d of %d OSDs", s.Acting, s.Size)
	case measure.Inactive:
		state = fmt.Sprintf("INACTIVE, with %d of %d OSDs and min_size %d", s.Acting, s.Size, s.MinSize)
	case measure.Remapped:
		state = "remapped, still using OSDs that should no longer hold the data"
	}
	return fmt.Sprintf("%s of pool %s (%s): %s, because %s", units.CountText(len(s.PGs), "PG"), s.Pool, pgs, state, s.Why)
}

// fullSize states the mean time at full size, and whether the check confirms it.
func fullSize(runs []*measure.Result) string {
	var first, second int64
	checked := 0
	for _, r := range runs {
		switch m := r.Map; {
		case r.Recovery == nil && !r.IsRecoveryCut() && m.ShortAtEnd != nil && m.Rebuilt == 0:
			return "no data moves, because the map chooses no other OSDs for it"
		case m.FullSeconds == nil && r.Recovery == nil && !r.IsRecoveryCut():
			return "unknown, because no data was copied at this scale"
		case m.FullSeconds == nil:
			return "unknown, because the run ended before the data had moved"
		case m.Check != nil && m.Check.FullSeconds != nil:
			second, checked = second+*m.Check.FullSeconds, checked+1
		}
		first += *r.Map.FullSeconds
	}
	m, n := runs[0].Map, int64(len(runs))
	text := fmt.Sprintf("moving the data takes about %s", units.SecondsText(first/n))
	switch {
	case m.Scale == 1:
		return text
	case checked < len(runs):
		return text + "; NOT CHECKED at a second scale"
	}
	difference := float64(second-first) / float64(max(1, first))
	other := fmt.Sprintf("scale 1:%d gives %s (%+.0f %%)", m.Scale*checkFactor, units.SecondsText(second/n),
		100*difference)
	if math.Abs(difference) > tolerance {
		return text + ", but this is UNRELIABLE: " + other +
			", which disagrees by more than a quarter; try a smaller map.scale"
	}
	return text + "; " + other
}

// caveat returns what makes the time at full size too high even if the check confirms it, or "".
func caveat(m *measure.Map) string {
	switch {
	case m.FullSeconds == nil || m.Scale == 1:
		return ""
	case m.Coarse:
		return "; the scale is TOO COARSE: the PGs have so few objects that this time is too high; lower map.scale"
	case m.Moved.Copies == 0:
		return "; no copy has moved, so if OSDs only caught up on missed writes, the unscaled recovery time applies"
	}
	return ""
}

// moved states what has moved, in the run that is least like whatif.
func moved(runs []*measure.Result) string {
	m := runs[0].Map
	for _, r := range runs {
		if r.Map.Differs > m.Differs {
			m = r.Map
		}
	}
	own := fmt.Sprintf("%s remapped, copies moved %d", units.CountText(m.Moved.PGs, "PG"), m.Moved.Copies)
	if m.WhatIf == nil {
		return own
	}
	whatif := fmt.Sprintf("%s remapped, copies moved %d, %s", units.CountText(m.WhatIf.PGs, "PG"), m.WhatIf.Copies,
		units.SizeText(m.WhatIf.Bytes))
	switch {
	case m.Differs > 0:
		return fmt.Sprintf("%s; other steps or the monitors put %s elsewhere than whatif, which has %s", own,
			units.CountText(m.Differs, "PG"), whatif)
	case m.Rebuilt != m.WhatIf.Copies:
		return fmt.Sprintf("%s, to the same placement as in whatif; of these copies, Zeph makes %d", whatif, m.Rebuilt)
	}
	return whatif + ", to the same placement as in whatif"
}

// felt compares the clients' mean results before the change and while data moved, or else after the change. It returns
// "" if either is missing.
func felt(runs []*measure.Result) string {
	type figures struct {
		milliOps      int64
		all, unserved uint64
		reads, writes time.Duration
	}
	var before, during figures
	add := func(to *figures, l *measure.Load) {
		n := len(runs)
		to.milliOps += l.MilliOpsPerSecond() / int64(n)
		to.all, to.unserved = to.all+l.Reads.Count+l.Writes.Count, to.unserved+l.Failed+l.Unfinished
		to.reads += l.Reads.P99 / time.Duration(n)
		to.writes += l.Writes.P99 / time.Duration(n)
	}
	period, later := "while data moves", func(r *measure.Result) *measure.Load { return r.RecoveryLoad }
	if slices.ContainsFunc(runs, func(r *measure.Result) bool { return r.RecoveryLoad == nil }) {
		period, later = "after it", func(r *measure.Result) *measure.Load { return r.Map.After }
	}
	for _, r := range runs {
		if r.Map.Before == nil || later(r) == nil {
			return ""
		}
		add(&before, r.Map.Before)
		add(&during, later(r))
	}
	if before.milliOps == 0 {
		return ""
	}
	text := fmt.Sprintf("before the change → %s: %.0f → %.0f ops/s", period,
		float64(before.milliOps)/1000, float64(during.milliOps)/1000)
	if runs[0].Map.CountAtEnd(measure.Inactive, measure.Unreadable) > 0 { // latencies would show only the timeout
		return text + fmt.Sprintf("; %d of %d requests were not served", during.unserved, during.all)
	}
	latency := func(kind string, from, to time.Duration) {
		if from > 0 && to > 0 {
			text += fmt.Sprintf(", %s p99 %.1f → %.1f ms", kind, from.Seconds()*1000, to.Seconds()*1000)
		}
	}
	latency("read", before.reads, during.reads)
	latency("write", before.writes, during.writes)
	return text
}
