package verdict

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/summary"
)

// The advice for a run that did not pass.
const (
	adviceBug     = summary.ReportBug + " with the run's directory"
	adviceLate    = "repeat the run on an idle machine; if it is late there too, the cluster is slower than the limit"
	adviceBusy    = "stop other programs, and repeat the run"
	adviceClaim   = "compare the scenario's expectations with report.txt"
	adviceDown    = "repeat the run on an idle machine, because an OSD that gets no CPU time looks dead"
	adviceStarved = "give the daemons more CPU time, and repeat the run; if it fails again, read their logs"
	adviceLogs    = "look for the cause in the daemons' logs, which are in the run's directory"
	adviceRepair  = "zeph health detail names the objects, and says how to repair them"
	adviceInject  = "the run itself failed to inject a fault, so correct the scenario or this machine, and repeat it"
	adviceHeld    = "the faults held up the clients for most of the run, so shorten them or use more OSDs"
)

// Summary returns the verdict in a few plain sentences, followed by the reasons why the run did not pass.
// Of many reasons that differ only in their object or OSD, it has just the first; Text has them all.
func (r *Report) Summary() string { return r.summary(abridge) }

// inFull returns a line for each finding.
func inFull(findings []finding) (lines []string) {
	for _, f := range findings {
		lines = append(lines, f.text)
	}
	return lines
}

// abridge keeps only the first finding of each repetitive kind, and counts the others.
func abridge(findings []finding) (short []string) {
	first, more := map[string]int{}, map[int]int{}
	for _, f := range findings {
		if at, isRepeated := first[f.kind]; isRepeated && f.isRepetitive {
			more[at]++
			continue
		}
		first[f.kind] = len(short)
		short = append(short, f.text)
	}
	for at, n := range more {
		short[at] += fmt.Sprintf(" (and %d more like this; see --verbose)", n)
	}
	return short
}

func (r *Report) summary(list func([]finding) []string) string {
	f := &r.Facts
	problems, doubts := r.problems(), r.doubts()
	all := slices.Concat(doubts, problems)
	s := &summary.Summary{Data: r.data(all), Problems: list(problems), Doubts: list(doubts)}
	for _, one := range all {
		s.Worsen(one.outcome, one.advice)
	}
	if len(r.story.starvation) > 0 && s.Outcome != summary.Passed && s.Outcome != summary.WrongData {
		s.Add("The machine seems to have been too busy: %s.", strings.Join(r.story.starvation, "; "))
	}
	if !slices.Contains(r.Verdict.VoidKinds, notInjected) { // the story assumes that every fault has happened
		s.Lines = append(s.Lines, r.story.faults...)
		if made := f.Network.String(); made != "" {
			s.Add("The %s.", made)
		}
	}
	if r.story.rebalances {
		s.Add("Data moved: %s.", r.movedText())
	}
	r.describeClients(s)
	r.describeReplicas(s)
	if f.Cluster != nil && f.Cluster.Objects != nil {
		describeUserObjects(s, f.Cluster.Objects)
	}
	if skipped := r.skipped(); len(skipped) > 0 {
		s.Add("The run left out part of the scenario: %s.", strings.Join(skipped, "; "))
	}
	if f.Cluster != nil && (s.Outcome == summary.TooSlow || s.Outcome == summary.Unexpected) {
		s.Add("%s", r.ownClusterText())
	}
	if stalled := longestStall(f.Stalls); s.Outcome != summary.Passed && stalled.To > 0 && len(r.story.starvation) == 0 {
		s.Add("The whole machine stalled for %s during the run.", summary.Seconds(stalled.To-stalled.From))
	}
	return s.String()
}

// data returns what the run has shown about the stored data, assuming that it found no wrong data.
func (r *Report) data(all []finding) summary.Data {
	f, v := &r.Facts, r.Verdict
	switch {
	case v.Objects == 0, f.Cluster != nil && f.Cluster.Objects != nil && f.Cluster.Objects.Missing > 0:
		return summary.Unverified
	case f.Unfinished != "" || slices.ContainsFunc(all, func(one finding) bool { return one.leavesGap }):
		return summary.NoneWrong
	case f.Cluster == nil:
		return summary.Intact
	case f.Cluster.Objects == nil:
		return summary.Unverified
	case f.Cluster.Objects.Sample != "":
		return summary.SampleIntact
	}
	return summary.Intact
}

func (v *Verdict) hasProblem(checkers ...string) bool {
	return slices.ContainsFunc(v.Problems, func(p Problem) bool { return slices.Contains(checkers, p.Judge) })
}

// describeClients adds what the run's own clients have seen.
func (r *Report) describeClients(s *summary.Summary) {
	v := r.Verdict
	if v.Objects == 0 {
		return
	}
	reads := "and every read was correct"
	if v.hasProblem("linearizable", "lost", "returned") {
		reads = "but some reads were wrong"
	} else if slices.ContainsFunc(r.doubts(), func(f finding) bool { return f.leavesGap }) {
		reads = "but not every read could be checked"
	} else if v.hasProblem("read back") {
		reads = "and no read returned wrong data"
	}
	line := summary.Were(v.Acked, "write") + " acknowledged, " + reads + "."
	if r.story.longestWait > 0 {
		line += " The longest wait was " + summary.Seconds(r.story.longestWait) + "."
	}
	if n := v.Unknown + v.Unchanged; n > 0 {
		line += " " + summary.FailedRequests(n)
	}
	s.Add("%s", line)
	limit := r.story.gapLimit
	isLimitMet := limit != nil && v.Serving != nil && v.Serving.Gap <= limit.Span
	if isLimitMet && r.story.longestWait > limit.Span {
		s.Add("%q limits how long a PG may stop serving. A single request can take longer.", limit)
	}
}

// describeReplicas adds the result of the deep scrub, which covers only the run's own pools.
func (r *Report) describeReplicas(s *summary.Summary) {
	if r.Facts.Scrubbed > 0 && !r.Verdict.hasProblem("copies") && r.Facts.Cluster == nil {
		s.Add("The replicas of %s compared, and are identical.", summary.Were(r.Facts.Scrubbed, "PG"))
	}
}

// describeUserObjects adds the result of reading the user's objects again, and what that does not show.
func describeUserObjects(s *summary.Summary, o *record.Objects) {
	total := o.Same + o.Changed + o.Wrong + o.Missing
	if total == 0 {
		s.Add("You had no objects in the cluster, so none were compared.")
		return
	}
	line := "Your " + summary.Count(o.Same, "object") + " read back unchanged."
	if o.Sample != "" {
		line = summary.Count(o.Same, "object") + " of yours read back unchanged. This is a sample, because " + o.Sample + "."
	} else if o.Same < total {
		line = summary.Count(o.Same, "object") + " of yours read back unchanged."
	}
	if n := o.Wrong + o.Missing; n > 0 {
		line += " " + summary.Count(n, "object") + " did not."
	}
	if o.Changed > 0 {
		line += " " + summary.Were(o.Changed, "object") + " skipped, because other clients wrote to them."
	}
	s.Add("%s", line)
	s.Add("Their replicas were not compared with each other; %s does that.", scrubCommand)
}

// scrubCommand compares the replicas of the user's objects.
const scrubCommand = "zeph pool deep-scrub POOL"

// skipped returns the parts of the scenario that the run has left out, apart from those that describe its cluster.
func (r *Report) skipped() []string {
	return slices.DeleteFunc(slices.Clone(r.Facts.LeftOut), func(part string) bool {
		return strings.HasPrefix(part, "cluster,") || strings.HasPrefix(part, "settings.")
	})
}

// ownClusterText says that the scenario was written for another cluster than the user's.
func (r *Report) ownClusterText() string {
	text := "This run used your cluster of " + summary.Count(r.Facts.Cluster.OSDs, "OSD") + ", not the one in the scenario"
	var settings []string
	for _, part := range r.Facts.LeftOut {
		if name, ok := strings.CutPrefix(part, "settings."); ok {
			settings = append(settings, name)
		}
	}
	if len(settings) > 0 {
		text += ", and kept your " + summary.List(settings)
	}
	return text + "."
}

func longestStall(stalls []record.Stall) (longest record.Stall) {
	for _, s := range stalls {
		if s.To-s.From > longest.To-longest.From {
			longest = s
		}
	}
	return longest
}
