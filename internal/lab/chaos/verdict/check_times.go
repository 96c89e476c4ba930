package verdict

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
	"zeph/pkg/status"
)

const (
	// delayThreshold is the latency above which an operation counts as delayed.
	delayThreshold = 250 * time.Millisecond
	// onsetTime is how soon after a fault a delayed operation must start for the outage to be dated from the fault.
	// Until a client sends a request to the victim, nobody notices that it cannot be served.
	onsetTime = time.Second
	// effectTime is the time window within which events are still attributed to a fault.
	effectTime = 15 * time.Second
)

// Wait is the time until an event, or `never` if the event did not happen.
type Wait time.Duration

const never Wait = -1

// MarshalJSON encodes the sentinel value `never` as null, so that consumers cannot mistake -1 for a duration.
func (w Wait) MarshalJSON() ([]byte, error) {
	if w < 0 {
		return []byte("null"), nil
	}
	return json.Marshal(time.Duration(w))
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (w *Wait) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		*w = never
		return nil
	}
	return json.Unmarshal(text, (*time.Duration)(w))
}

// measureFaults measures how long each fault affected the cluster and its clients.
func (v *Verdict) measureFaults(r *run) {
	strikes := r.faultGroups()
	delayed := slices.DeleteFunc(r.connectedOps(strikes), func(op *record.Op) bool { return op.End-op.Begin <= delayThreshold })
	v.Active, v.InactiveGap = r.measureStates(func(state string) bool { return scenario.HasWord(state, "active") })
	v.Serving = &Serving{}
	v.Serving.Share, v.Serving.Gap = r.measureStates(status.Serves)
	v.Heal = never
	if r.Facts.Clean > 0 {
		v.Heal = Wait(max(0, r.Facts.Clean-r.Facts.Undone))
	}
	// Every delayed operation counts against availability, whether or not a fault explains it. The journal cannot
	// tell, because a fault may take effect long after its entry, and undos and operator commands delay clients too.
	var outages []span
	for _, op := range delayed {
		if op.Begin < r.Facts.FaultsEnd {
			outages = append(outages, span{op.Begin, op.End})
		}
	}
	for i, s := range strikes {
		f := FaultEffect{What: s.text, At: s.start, Detect: r.detectTime(s, strikes[i+1:]), Heal: r.healTime(s)}
		until := min(s.end, s.start+effectTime)
		if i+1 < len(strikes) {
			until = min(until, strikes[i+1].start)
		}
		held := 0
		for _, op := range delayed {
			// A late operation that was merely in flight at the undo or the next fault was delayed by that event.
			early := op.Begin < s.start+onsetTime
			overlaps := op.End > s.start && op.Begin < until
			beganTooLate := !early && op.Begin+delayThreshold > until
			if !overlaps || beganTooLate {
				continue
			}
			held++
			if op.IsAnswered() {
				f.Serve = max(f.Serve, Wait(op.End-s.start))
			}
			if early {
				outages = append(outages, span{s.start, op.End})
			}
		}
		// If all delayed operations timed out, report no duration, since it would only measure the clients' timeout.
		if held > 0 && f.Serve == 0 {
			f.Serve = never
		}
		v.Faults = append(v.Faults, f)
	}
	v.measureAvailability(r, outages)
}

// span is a period of a run.
type span struct{ from, to time.Duration }

// connectedOps returns the run's operations, except those whose client shared a network namespace with a daemon that
// was partitioned during the operation.
func (r *run) connectedOps(strikes []faultGroup) []*record.Op {
	var all []*record.Op
	for i := range r.Ops {
		op := &r.Ops[i]
		name, _, _ := strings.Cut(op.Client, ".")
		beside := r.Facts.Beside[name]
		if beside == "" || !slices.ContainsFunc(strikes, func(s faultGroup) bool {
			return s.isolates && slices.Contains(s.daemons, beside) && s.start < op.End && op.Begin < s.end
		}) {
			all = append(all, op)
		}
	}
	return all
}

// measureAvailability measures the fraction of the fault phase in which clients were served, and the longest period in
// which they were not. The spans in which clients waited may overlap.
func (v *Verdict) measureAvailability(r *run, spans []span) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var lost, from, to time.Duration
	end := func() {
		v.ClientGap = max(v.ClientGap, to-from)
		lost += min(to, r.Facts.FaultsEnd) - min(from, r.Facts.FaultsEnd)
	}
	for _, s := range spans {
		if s.from > to {
			end()
			from, to = s.from, s.to
		}
		to = max(to, s.to)
	}
	end()
	v.Availability = 1
	if r.Facts.FaultsEnd > 0 {
		v.Availability = 1 - lost.Seconds()/r.Facts.FaultsEnd.Seconds()
	}
}

// measureStates returns the fraction of the fault phase in which every PG was in a good state, and the longest period
// in which some PG was not. The monitors learn PG states with a slight delay.
func (r *run) measureStates(isGood func(state string) bool) (share float64, gap time.Duration) {
	var lost, from time.Duration
	broken := false
	end := func(at time.Duration) {
		if broken {
			gap = max(gap, at-from)
			lost += min(at, r.Facts.FaultsEnd) - min(from, r.Facts.FaultsEnd)
		}
	}
	for i := range r.Samples {
		s := &r.Samples[i]
		if len(s.PGs) == 0 {
			continue
		}
		now := false
		for _, state := range s.PGs {
			now = now || !isGood(state)
		}
		if now != broken {
			end(s.At)
			broken, from = now, s.At
		}
	}
	end(max(from, r.Facts.WorkloadEnd))
	if r.Facts.FaultsEnd <= 0 {
		return 1, gap
	}
	return 1 - lost.Seconds()/r.Facts.FaultsEnd.Seconds(), gap
}

// faultGroup is one or more faults with the same verb that started at the same moment.
type faultGroup struct {
	text     string
	verb     string
	first    fault.Fault
	isolates bool // the fault also affects clients that share a victim's network namespace
	start    time.Duration
	end      time.Duration // when the undo started; if none was recorded, when all faults were undone
	undone   time.Duration // when the undo was finished
	daemons  []string
}

// isolatingVerbs lists the faults that also affect clients in the daemon's network namespace.
var isolatingVerbs = []string{fault.Cut, fault.Refuse, fault.Delay, fault.Drop, fault.Shrink, fault.Block}

// groupWindow is the maximum time between faults in the same group.
const groupWindow = 50 * time.Millisecond

// faultGroups returns the faults of a run, grouping those that have the same verb and started at the same time.
func (r *run) faultGroups() []faultGroup {
	var all []faultGroup
	rest := r.Facts.Undone // start of the final undo, which undoes all faults that are still active
	ends, overs := map[int]time.Duration{}, map[int]time.Duration{}
	for _, m := range r.Marks {
		switch m.What {
		case "undo":
			ends[m.N] = m.At
		case "undone":
			overs[m.N] = m.At
		case "say":
			if m.Ended {
				rest = m.At
			}
		}
	}
	for _, m := range r.Marks {
		if m.What != "do" || m.Fault == nil {
			continue
		}
		end, ok := ends[m.N]
		if !ok {
			end = max(m.At, rest)
		}
		over := max(end, overs[m.N])
		if !ok || overs[m.N] == 0 {
			over = max(end, r.Facts.Undone)
		}
		if n := len(all); n > 0 && all[n-1].verb == m.Fault.Verb && m.At-all[n-1].start < groupWindow {
			all[n-1].text += ", " + m.Fault.Daemon()
			all[n-1].daemons = append(all[n-1].daemons, m.Fault.Daemon())
			all[n-1].end, all[n-1].undone = max(all[n-1].end, end), max(all[n-1].undone, over)
			continue
		}
		f := *m.Fault
		if len(f.From) > 3 {
			f.From = []string{fmt.Sprint(len(f.From), " daemons")}
		}
		all = append(all, faultGroup{text: f.Action(), verb: f.Verb, first: f, isolates: f.Power || slices.Contains(isolatingVerbs, f.Verb), start: m.At, end: end, undone: over, daemons: []string{f.Daemon()}})
	}
	return all
}

// detectTime returns the time from the start of a fault group until an osdmap marked all its victims down, or until
// another monitor became leader. If a later fault hits one of the victims before that happens, the detection is
// attributed to the later fault.
func (r *run) detectTime(s faultGroup, next []faultGroup) Wait {
	until := s.end + effectTime
	for _, n := range next {
		if slices.ContainsFunc(n.daemons, func(name string) bool { return slices.Contains(s.daemons, name) }) {
			until = min(until, n.start)
			break
		}
	}
	var osds []int
	for _, name := range s.daemons {
		if n, err := strconv.Atoi(strings.TrimPrefix(name, "osd.")); err == nil {
			osds = append(osds, n)
		}
	}
	led := ""
	for i := range r.Samples {
		sample := &r.Samples[i]
		if sample.At <= s.start {
			led = sample.Leader
			continue
		}
		if sample.At > until {
			break
		}
		switch {
		case len(osds) > 0:
			if !slices.ContainsFunc(osds, func(n int) bool { return slices.Contains(sample.Up, n) }) {
				return Wait(sample.At - s.start)
			}
		case slices.Contains(s.daemons, "mon."+strings.TrimPrefix(led, "mon.")):
			if sample.Leader != "" && sample.Leader != led {
				return Wait(sample.At - s.start)
			}
		}
	}
	return never
}

// healTime returns the time from a fault's undo until every PG was active+clean and the victims were up.
func (r *run) healTime(s faultGroup) Wait {
	for i := range r.Samples {
		sample := &r.Samples[i]
		if i+1 < len(r.Samples) && r.Samples[i+1].At <= s.end {
			continue
		}
		ok := len(sample.PGs) > 0 && sample.IsClean()
		for _, name := range s.daemons {
			if n, err := strconv.Atoi(strings.TrimPrefix(name, "osd.")); err == nil {
				ok = ok && slices.Contains(sample.Up, n)
			}
		}
		if ok {
			return Wait(max(0, sample.At-s.end))
		}
	}
	return never
}

// blameTime is the grace period after a fault is undone. An OSD that is marked down within this period is still
// attributed to the fault.
const blameTime = 5 * time.Second

// findFalseDowns finds OSDs that were marked down although no fault explains it.
func (v *Verdict) findFalseDowns(r *run) {
	strikes := r.faultGroups()
	hasTargets := slices.ContainsFunc(r.Marks, func(m record.Mark) bool { return m.Down != "" })
	excused := func(osd int, at time.Duration) bool {
		name := fmt.Sprint("osd.", osd)
		for _, m := range r.Marks { // an `osd down` command is also a legitimate reason for the OSD to be marked down
			isTarget := m.Down == name || (!hasTargets && oldMarkDowns(m, name))
			if isTarget && m.At <= at && at < m.At+blameTime {
				return true
			}
		}
		for _, s := range strikes {
			if s.start > at || at > s.undone+blameTime {
				continue
			}
			if slices.Contains(s.daemons, name) || s.isPeer(r, name) {
				return true
			}
		}
		return false
	}
	var up []int
	for i := range r.Samples {
		sample := &r.Samples[i]
		for _, osd := range up {
			if slices.Contains(sample.Up, osd) || excused(osd, sample.At) {
				continue
			}
			v.Downs = append(v.Downs, FalseDown{osd, sample.At})
			down := fmt.Sprintf("osd.%d was marked down at %v", osd, sample.At.Round(time.Millisecond))
			if stalled := r.stallBefore(sample.At); stalled > 0 {
				v.addDoubt(downAfterStall, "%s, after the machine had stalled for %s", down, seconds(stalled))
			} else {
				v.addProblem("failure reports", falseDown, "%s, although no fault had been injected into it", down)
			}
		}
		if len(sample.Up) > 0 {
			up = sample.Up
		}
	}
}

// stallBefore returns the length of a stall of the machine that could explain a failure at the given time, or 0.
func (r *run) stallBefore(at time.Duration) time.Duration {
	for _, s := range r.Facts.Stalls {
		if s.From <= at && at <= s.To+blameTime {
			return s.To - s.From
		}
	}
	return 0
}

// isPeer reports whether the named daemon is on the other side of one of the group's partitions. Marking such a daemon
// down is legitimate, because the monitors may pick either side of a partition.
func (s *faultGroup) isPeer(r *run, name string) bool {
	for _, m := range r.Marks {
		if m.What == "do" && m.Fault != nil && m.At >= s.start && m.At < s.start+groupWindow && slices.Contains(s.daemons, m.Fault.Daemon()) {
			if slices.Contains(isolatingVerbs, m.Fault.Verb) && (len(m.Fault.From) == 0 || slices.Contains(m.Fault.From, name)) {
				return true
			}
		}
	}
	return false
}

// checkClaims checks the scenario's expectations. Availability means that every PG serves, as in the simulator. Client
// latencies are reported but not checked, because they also depend on the speed of the disks and of this machine.
func (v *Verdict) checkClaims(r *run) {
	for i := range r.Scenario.Expect {
		c := &r.Scenario.Expect[i]
		clients, serving := scenario.Percent(v.Availability*100_00+0.5), scenario.Percent(v.Serving.Share*100_00+0.5)
		shares := fmt.Sprintf("%v according to PG states; %v according to client waits", serving, clients)
		gaps := fmt.Sprintf("%s according to PG states; %s according to client waits", seconds(v.Serving.Gap), seconds(v.ClientGap))
		o := scenario.Outcome{Healing: time.Duration(v.Heal), Active: serving, Gap: v.Serving.Gap}
		actual := shares
		switch c.Kind {
		case scenario.Healthy:
			actual = seconds(v.Heal)
		case scenario.NoGapOver, scenario.GapOver:
			actual = gaps
		case scenario.HealthSays:
			o.Warned, actual = r.hadWarning(c), "it did not"
		}
		ok := c.Holds(o)
		hasStates := slices.ContainsFunc(r.Samples, func(s record.Sample) bool { return len(s.PGs) > 0 && s.At <= r.Facts.FaultsEnd })
		if ok && (c.Kind == scenario.AtLeast || c.Kind == scenario.NoGapOver) && !hasStates {
			v.addDoubt(fewPolls, "%v: no poll during the faults returned PG states", c)
		} else if ok && c.Kind == scenario.NoGapOver && r.Facts.SampleGap > c.Span {
			v.addDoubt(fewPolls, "%v: up to %s passed between two polls of PG states, which is too long to check this", c, seconds(r.Facts.SampleGap))
		}
		if !ok {
			v.addProblem(checkExpected, kindOfClaim(c.Kind), "%v: %s", c, actual)
		}
	}
}

// hadWarning reports whether any sample both shows the health warning that the expectation c names and satisfies c's
// condition.
func (r *run) hadWarning(c *scenario.Claim) bool {
	return slices.ContainsFunc(r.Samples, func(s record.Sample) bool { return slices.Contains(s.Health, c.Code) && c.While.Holds(&s) })
}

func seconds[T Wait | time.Duration](d T) string {
	if d < 0 {
		return "never"
	}
	return fmt.Sprintf("%.2f s", time.Duration(d).Seconds())
}
