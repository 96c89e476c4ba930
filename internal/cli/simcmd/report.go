package simcmd

import (
	"bufio"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/simmap"
	"zeph/internal/cli/space"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

func (r simResult) WriteText(w *bufio.Writer) {
	if warning := space.Warning(simmap.Space(r.Measured)); warning != "" {
		fmt.Fprintln(w, warning)
	}
	r.writeDetails(w)
	fmt.Fprintf(w, "\n%s", r.summary()) // last, because the story can be longer than the screen
}

func (r *simResult) writeDetails(w *bufio.Writer) {
	s := &r.Scenario
	if s.About != "" {
		fmt.Fprintf(w, "scenario    %s: %s\n", s.Name, s.About)
	}
	size := fmt.Sprintf("size %d", s.Size)
	if s.K > 0 {
		size = fmt.Sprintf("erasure %d+%d", s.K, s.Size-s.K)
	}
	cluster := fmt.Sprintf("OSDs %d, PGs %d, %s, min_size %d", s.OSDs, s.PGs, size, s.MinSize)
	if s.Map != nil {
		cluster = clusterText(s)
	}
	fmt.Fprintf(w, "seed        %d: monitors %d, %s; %d s of faults, then %s\n", r.Seed, s.Mons, cluster, s.Seconds,
		s.End)
	if r.withStory {
		r.story(w)
	}
	if r.hasPolicyFailed() {
		r.writePolicy(w)
		return
	}
	if len(r.Phases) > 0 {
		writePhases(w, r.Phases)
	}
	r.counts(w)
	writeMeasured(w, s, r.Measured)
	r.writePolicy(w)
	if r.BeyondBudget != "" {
		fmt.Fprintf(w, "budget      exceeded by %s\n", r.BeyondBudget)
	}
	for i := range s.Expect {
		if r.Began > 0 && r.Panic == "" && !r.failed(s.Expect[i].String()) { // otherwise it was not checked
			fmt.Fprintf(w, "as expected %s\n", s.Expect[i].String())
		}
	}
	for _, l := range r.Lost {
		fmt.Fprintf(w, "lost        the write to %s that was acknowledged to %s at %.2f s", l.Object, l.Client, r.sinceBoot(l.Told))
		if l.Snapshot != 0 {
			fmt.Fprintf(w, ", in snapshot %d, because of the faulty disk in %s", l.Snapshot, l.OSD)
		}
		fmt.Fprintln(w)
	}
	if len(r.Unchecked) > 0 {
		fmt.Fprintf(w, "unchecked   the replicas of pg %s, which did not become clean\n", strings.Join(r.Unchecked, ", "))
	}
	switch {
	case !r.OK:
		r.failure(w)
	case len(r.Lost) > 0:
		fmt.Fprintf(w, "verdict     acknowledged writes were lost beyond the fault budget: %s\n", r.lostObjects())
	case len(r.Unchecked) > 0:
		fmt.Fprintln(w, "verdict     PGs stayed down beyond the fault budget")
	case simmap.Space(r.Measured).IsShort():
		fmt.Fprintln(w, "verdict     ok, but the data does not fit on the real disks")
	case r.Measured != nil && r.Measured.Unfinished() != "":
		fmt.Fprintln(w, "verdict     ok, but the measurements are unfinished")
	default:
		fmt.Fprintln(w, "verdict     ok")
	}
}

// lostObjects lists the objects that lost acknowledged writes.
func (r *simResult) lostObjects() string {
	var names []string
	for _, l := range r.Lost {
		name := l.Object
		if l.Snapshot != 0 {
			name += " (in snapshots)"
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// failed reports whether the given expectation was violated.
func (r *simResult) failed(claim string) bool {
	return slices.ContainsFunc(r.Violations, func(v sim.Violation) bool { return strings.HasPrefix(v.Text, claim+": ") })
}

func (r *simResult) counts(w *bufio.Writer) {
	var kinds []string
	for _, f := range r.Scenario.Faults {
		kinds = append(kinds, scenario.KindLabel(f.Kind))
	}
	if len(kinds) > 0 {
		fmt.Fprintf(w, "faults      %d, of the kinds %s\n", r.Faults, strings.Join(kinds, " "))
	}
	c := r.Counts
	fmt.Fprintf(w, "operations  %d done, %d rejected by the object's state, %d unknown, %d failed\n", c.Done, c.Refused, c.Unknown, c.Failed)
	healed := "clean"
	if r.countShort(shortStates...) > 0 {
		healed = "settled"
	}
	fmt.Fprintf(w, "available   all PGs for %d.%d %% of the time; longest gap %v; %s %v after the faults\n",
		r.Available/10, r.Available%10, r.Gap.Round(time.Millisecond), healed, r.Healing.Round(time.Millisecond))
	for _, s := range r.Shares {
		fmt.Fprintf(w, "  %-9s %s; until the next fault all PGs for %d.%d %% of the time; longest gap %v\n",
			s.Fault, timesText(s.Times), s.Available/10, s.Available%10, s.Gap.Round(time.Millisecond))
	}
	fmt.Fprintf(w, "time        %v virtual, %d times real time, %d steps, %d epochs\n", r.Virtual.Round(time.Millisecond), r.Speed, r.Steps, r.Epochs)
	fmt.Fprintf(w, "trace_hash  %s\n", r.TraceHash)
}

func timesText(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// sinceBoot converts a time of the report, which counts from the start of the faults, to the clock of the trace and of
// --from, in seconds. It rounds down to what is printed, so that a diagram from that time includes the event.
func (r *simResult) sinceBoot(at time.Duration) float64 {
	return (r.Began + at).Truncate(10 * time.Millisecond).Seconds()
}

// story prints a chronological account of the faults and the cluster's reactions.
func (r *simResult) story(w *bufio.Writer) {
	fmt.Fprintf(w, "  %8.2f s  -       the cluster has booted; the times in a scenario count from here\n", r.sinceBoot(0))
	lines := slices.Clone(r.Story)
	for _, s := range r.Strikes {
		lines = append(lines, sim.StoryLine{At: s.At, Who: "fault", Text: scenario.KindLabel(s.Kind) + ": " + strings.Join(s.Did, "; ")})
	}
	slices.SortStableFunc(lines, func(a, b sim.StoryLine) int { return cmp.Compare(a.At, b.At) })
	ended := time.Duration(r.Scenario.Seconds) * time.Second
	over := false
	for _, l := range lines {
		if l.At > ended && !over {
			over = true
			fmt.Fprintf(w, "  %8.2f s  -       all faults are undone\n", r.sinceBoot(ended))
		}
		fmt.Fprintf(w, "  %8.2f s  %-6s  %s\n", r.sinceBoot(l.At), l.Who, l.Text)
	}
}

// failure prints the details needed to debug a failure.
func (r *simResult) failure(w *bufio.Writer) {
	fmt.Fprintf(w, "last events before the violation (for all events: --trace FILE)\n")
	for _, line := range r.Last {
		fmt.Fprintf(w, "  %s\n", line)
	}
	w.Write(r.diagram)
	const most = 5 // limit per kind of violation; the earliest ones are closest to the root cause
	kinds := make(map[string]int)
	for _, v := range r.Violations {
		if kinds[v.What]++; kinds[v.What] <= most {
			fmt.Fprintf(w, "VIOLATION   at %v: %s: %s\n", v.At, v.What, v.Text)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		if n := kinds[kind]; n > most {
			fmt.Fprintf(w, "  and %d more of: %s\n", n-most, kind)
		}
	}
	if r.Panic != "" {
		fmt.Fprintf(w, "PANIC       %s\n", r.Panic)
	}
	fmt.Fprintf(w, "source      %s\n", r.Source)
	fmt.Fprintf(w, "verdict     violated; to reproduce it: %s\n", r.Replay)
}
