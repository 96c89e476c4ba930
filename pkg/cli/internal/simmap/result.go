package simmap

import (
	"fmt"
	"math"
	"time"

	"zeph/internal/measure"
	"zeph/pkg/sim"
	"zeph/pkg/units"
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
	lines := []Line{
		{"full size", fullSize(runs) + caveat(m)},
		{"scale", fmt.Sprintf("1:%d, so %s of %s stand for %s; disks never fill up", m.Scale,
			units.CountText(m.Objects, "object"), units.SizeText(uint64(m.ObjectSize)), units.SizeText(m.Bytes))},
		{"moved", moved(runs)},
	}
	if text := felt(runs); text != "" {
		lines = append(lines, Line{"felt", text})
	}
	return lines
}

// fullSize states the mean time at full size, and whether the check confirms it.
func fullSize(runs []*measure.Result) string {
	var first, second int64
	checked := 0
	for _, r := range runs {
		switch m := r.Map; {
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

// felt compares the clients' mean results before the change and while data moved. It returns "" if either is missing.
func felt(runs []*measure.Result) string {
	type figures struct {
		milliOps      int64
		reads, writes time.Duration
	}
	var before, during figures
	add := func(to *figures, l *measure.Load) {
		n := len(runs)
		to.milliOps += l.MilliOpsPerSecond() / int64(n)
		to.reads += l.Reads.P99 / time.Duration(n)
		to.writes += l.Writes.P99 / time.Duration(n)
	}
	for _, r := range runs {
		if r.Map.Before == nil || r.RecoveryLoad == nil {
			return ""
		}
		add(&before, r.Map.Before)
		add(&during, r.RecoveryLoad)
	}
	if before.milliOps == 0 {
		return ""
	}
	text := fmt.Sprintf("before the change → while data moves: %.0f → %.0f ops/s",
		float64(before.milliOps)/1000, float64(during.milliOps)/1000)
	latency := func(kind string, from, to time.Duration) {
		if from > 0 && to > 0 {
			text += fmt.Sprintf(", %s p99 %.1f → %.1f ms", kind, from.Seconds()*1000, to.Seconds()*1000)
		}
	}
	latency("read", before.reads, during.reads)
	latency("write", before.writes, during.writes)
	return text
}
