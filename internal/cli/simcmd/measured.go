package simcmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/experiment"
	"zeph/internal/cli/render"
	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
)

// writeMeasured prints a run's measurements, if it has any, and says whether its times mean anything.
func writeMeasured(w *bufio.Writer, s *scenario.Scenario, m *sim.Measured) {
	if s.Hardware == nil {
		defer fmt.Fprintln(w, "note        these times are not predictions, because without the scenario key hardware, disks and links have no limits")
	}
	if m == nil {
		return
	}
	writeTimeline(w, m)
	fmt.Fprintf(w, "pgs         some degraded for %s%.2f s, some unavailable for %s%.2f s\n",
		atLeast(m.IsDegradedCut()), m.Degraded.Seconds(), atLeast(m.EndedUnavailable), m.Unavailable.Seconds())
	if m.RecoveryLoad != nil {
		took := fmt.Sprintf("unfinished when the faults ended, after %.2f s and", m.RecoveryAtLeast.Seconds())
		if m.Recovery != nil {
			took = fmt.Sprintf("%.2f s for", m.Recovery.Seconds())
		}
		fmt.Fprintf(w, "recovery    %s %s; %s sent between hosts", took, units.SizeText(m.RecoveredBytes), units.SizeText(*m.NetworkBytes))
		if m.UplinkBytes != nil {
			fmt.Fprintf(w, ", %s between racks", units.SizeText(*m.UplinkBytes))
		}
		fmt.Fprintln(w)
	}
	writeMap(w, m)
	if m.Warmup > 0 {
		fmt.Fprintf(w, "warm-up     the clients' figures leave out the first %v\n", m.Warmup)
	}
	writeLoad(w, "clients    ", &m.Load)
	writeLoad(w, "  recovery ", m.RecoveryLoad)
	for _, one := range m.Workloads {
		writeLoad(w, "workload    "+one.Name+":", &one.Load)
		writeLoad(w, "  recovery ", one.RecoveryLoad)
	}
	var busiest []string
	for _, u := range m.Resources[:min(3, len(m.Resources))] {
		busiest = append(busiest, fmt.Sprintf("%s %.1f %%", u.Name, float64(u.Busy)/10))
	}
	if busiest != nil {
		fmt.Fprintf(w, "busiest     %s\n", strings.Join(busiest, ", "))
	}
	if m.Limit != nil {
		fmt.Fprintf(w, "limited by  %s, for %.0f %% of the recovery\n", m.Limit.Name, float64(m.Limit.Busy)/10)
	}
	if why := m.Unfinished(); why != "" {
		fmt.Fprintf(w, "unfinished  %s; ≥ marks a lower bound\n", why)
	}
	for _, note := range experiment.Notes(s, scenario.Sim, m) {
		if note != experiment.NoHardware {
			fmt.Fprintf(w, "note        %s\n", note)
		}
	}
	for _, line := range experiment.ModelError(s) {
		fmt.Fprintf(w, "model       %s\n", line)
	}
}

// atLeast returns the prefix of a value that may be only a lower bound.
func atLeast(isBound bool) string {
	if isBound {
		return "≥ "
	}
	return ""
}

func writeLoad(w *bufio.Writer, label string, l *measure.Load) {
	if l == nil || l.Reads.Count+l.Writes.Count == 0 {
		return
	}
	fmt.Fprintf(w, "%s %.1f ops/s", label, float64(l.MilliOpsPerSecond())/1000)
	for i, of := range []measure.Latency{l.Reads, l.Writes} {
		if of.Count > 0 {
			fmt.Fprintf(w, "; %s mean %s, p50 %s, p99 %s, p99.9 %s", []string{"reads", "writes"}[i],
				atLeast(of.AtLeast.Mean)+latencyText(of.Mean), atLeast(of.AtLeast.P50)+latencyText(of.P50),
				atLeast(of.AtLeast.P99)+latencyText(of.P99), atLeast(of.AtLeast.P999)+latencyText(of.P999))
		}
	}
	fmt.Fprintln(w)
}

func latencyText(d time.Duration) string {
	if d > 0 && d < 10*time.Millisecond {
		return fmt.Sprintf("%.2f ms", d.Seconds()*1000)
	}
	return millisOrDash(d)
}

// timelineRows is the most rows that the timeline has as text. The JSON has all samples.
const timelineRows = 12

func writeTimeline(w *bufio.Writer, m *sim.Measured) {
	t := render.Columns("SCENARIO TIME", "OPS/S", "WORST READ P99", "WORST WRITE P99", "DEGRADED PGS", "RECOVERED")
	each := (len(m.Timeline) + timelineRows - 1) / timelineRows
	for i := 0; i < len(m.Timeline); i += each {
		var row measure.Sample
		for _, s := range m.Timeline[i:min(i+each, len(m.Timeline))] {
			row.Duration += s.Duration
			row.Reads.Count += s.Reads.Count + s.Writes.Count - s.Failed - s.Unfinished
			row.Reads.P99, row.Writes.P99 = max(row.Reads.P99, s.Reads.P99), max(row.Writes.P99, s.Writes.P99)
			row.DegradedPGs, row.RecoveredBytes = max(row.DegradedPGs, s.DegradedPGs), row.RecoveredBytes+s.RecoveredBytes
		}
		t.Row(fmt.Sprintf("%.1f s", m.Timeline[i].At.Seconds()), fmt.Sprintf("%.0f", float64(row.MilliOpsPerSecond())/1000),
			latencyText(row.Reads.P99), latencyText(row.Writes.P99), fmt.Sprint(row.DegradedPGs), units.SizeText(row.RecoveredBytes))
	}
	fmt.Fprintln(w)
	t.Write(w)
	fmt.Fprintln(w)
}

// showProgress returns a function for sim.Options.Progress that stops the run when ctx is done, and one that cleans up.
// A run that takes a while gets a status line on a terminal, and otherwise a line every ten seconds.
func showProgress(ctx context.Context, a *app.App) (progress func(sim.Progress) bool, done func()) {
	show, every := a.ProgressLine().Show, time.Second/2
	done = func() { show("") }
	if !a.IsStderrTerminal() {
		show, done, every = func(line string) { fmt.Fprintln(a.Stderr, line) }, func() {}, 10*time.Second
	}
	next := time.Now().Add(max(every, 2*time.Second))
	return func(p sim.Progress) bool {
		if now := time.Now(); now.After(next) {
			next = now.Add(every)
			show(progressText(p))
		}
		return ctx.Err() == nil
	}, done
}

func progressText(p sim.Progress) string {
	if p.Phase == sim.Preloading {
		return fmt.Sprintf("%s: %d objects", p.Phase, p.Objects)
	}
	text := fmt.Sprintf("%s: %v of virtual time", p.Phase, p.Time.Round(time.Second))
	if cmp.Or(uint64(p.UncleanPGs), p.RecoveredBytes) > 0 {
		text += fmt.Sprintf(", %s not clean, %s recovered", units.CountText(p.UncleanPGs, "PG"), units.SizeText(p.RecoveredBytes))
	}
	return text
}
