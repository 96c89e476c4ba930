// Package view summarizes the state of a cluster so that it can be understood at a glance.
package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/status"
)

// Verdict summarizes a cluster's health as a headline plus the answers to three follow-up questions.
type Verdict struct {
	Level    Level  `json:"level"`
	Headline string `json:"headline"`
	Detail   string `json:"detail,omitempty"`
	Fault    string `json:"fault,omitempty"` // names the injected faults and how to end them; empty if there are none

	Data    Answer `json:"data"`    // is the data safe?
	Clients Answer `json:"clients"` // are clients served?
	Next    Answer `json:"next"`    // what happens next, and does the operator have to act?

	isMaintenance bool // the headline is about maintenance; set only while the verdict is being made
}

// Answer is the answer to one of a Verdict's questions.
type Answer struct {
	Level   Level  `json:"level"`
	Text    string `json:"text"`
	Detail  string `json:"detail,omitempty"`
	Seconds int64  `json:"seconds,omitempty"` // time until the event in Text; 0 if unknown or not applicable

	assures assurance // set only while the verdict is being made
}

// Level is the severity of a Verdict or an Answer.
type Level string

// The severity levels.
const (
	Good    Level = "good"
	Busy    Level = "busy" // the cluster is healing itself
	Warn    Level = "warning"
	Bad     Level = "error"
	Unknown Level = "unknown"
)

// NoLeader returns the verdict for a cluster whose monitor leader does not respond. The argument why is the error from
// the failed request.
func NoLeader(why string) Verdict {
	unknown := Answer{Level: Unknown, Text: "Not known"}
	return Verdict{
		Level: Bad, Headline: "No monitor quorum", Detail: why, Data: unknown,
		Clients: Answer{Level: Unknown, Text: "Not known", Detail: "OSDs keep serving as long as nothing changes"},
		Next:    Answer{Level: Bad, Text: needsAction, Detail: "a majority of the monitors must be running and able to reach each other"},
	}
}

// Judge returns the verdict for the status that the monitor leader reported.
func Judge(s *status.Status) Verdict { return JudgeFrame(&Frame{Status: s}) }

// verdictOf is like Judge, but also uses the state of the daemon processes, which is known only in labs and the simulator.
func verdictOf(s *status.Status, daemons []Daemon) Verdict {
	v := headline(s, daemons)
	v.Data, v.Clients, v.Next = dataOf(s), clientsOf(s), nextOf(s, daemons)
	// The PG states describe the monitors' history, which may not be the one that the OSDs follow.
	if c := cmp.Or(check(s, "MON_OLD_STATE"), check(s, "MON_UNCONFIRMED")); c != nil {
		return Verdict{
			Level: Bad, Headline: sentence(c.Summary), Detail: c.Why,
			Data:    Answer{Level: Unknown, Text: "Not known", Detail: "the OSDs keep all their data"},
			Clients: Answer{Level: Bad, Text: "May be blocked"},
			Next:    Answer{Level: Bad, Text: needsAction, Detail: strings.Join(c.Next[min(1, len(c.Next)):], "; ")},
		}
	}
	v.matchAnswers()
	v.addStillDown(s, daemons)
	v.addSilent(s)
	v.addNewOSDs(s, daemons)
	if sentence(v.Clients.Detail) == v.Headline {
		v.Clients.Detail = "" // avoid printing the same detail twice
	}
	return v
}

// matchAnswers replaces a headline that reports good health if one of the answers reports a problem. The two can
// disagree because health checks lag slightly behind PG states.
func (v *Verdict) matchAnswers() {
	switch {
	case v.Level != Good:
	case v.Data.Level == Bad:
		v.Level, v.Headline = Bad, v.Data.Text
	case v.Clients.Level == Bad:
		v.Level, v.Headline = Bad, "Clients "+uncapitalized(v.Clients.Text)
	case v.Data.Level == Warn && v.Data.assures != dataIsSafe:
		v.Level, v.Headline = Warn, v.Data.Text
	}
}

// headline returns a headline for the most important fact about the cluster.
func headline(s *status.Status, daemons []Daemon) Verdict {
	down, checks := missing(s), checksOf(s)
	if isMuted(s, "OSD_DOWN") {
		down = nil
	}
	failed := unplanned(down)
	if v, ok := stallHeadline(s); ok && (len(failed) == 0 || activeCheck(s, "OSD_WRITEFULL") != nil) {
		return v
	}
	short, shortAt := shortPool(checks)
	switch {
	case len(failed) > 0:
		return failureHeadline(s, down, daemons)
	case hasError(checks) && (len(down) > 0 || copies(s)):
		return Verdict{Level: Bad, Headline: sentence(checks[0].Summary), Detail: checks[0].Why}
	case len(down) > 0:
		return Verdict{Level: Warn, Headline: "Down for maintenance: " + strings.Join(maintained(down), ", "), isMaintenance: true}
	case len(s.Resizing) > 0 && s.Known && s.PGs.Degraded == 0 &&
		(len(checks) == 0 || (agree(s) && checks[0].Code == "PG_AVAILABILITY")):
		r := &s.Resizing[0]
		return Verdict{Level: Busy, Headline: "Pool " + r.Pool + " is being resized", Detail: r.Progress()}
	case copies(s) && onlyMisplaced(&s.PGs):
		return Verdict{Level: Busy, Headline: "Data is being moved", Detail: s.Moving[0].Cause}
	case copies(s):
		return Verdict{Level: Busy, Headline: "Data is being recovered", Detail: s.Moving[0].Cause}
	case shortAt >= 0:
		return Verdict{Level: levelOf(checks[0].Severity), Headline: sentence(short.String())}
	case agree(s) && !hasError(checks):
		return Verdict{Level: Busy, Headline: "PGs are peering", Detail: "this takes a few seconds after a map change"}
	case len(checks) > 0:
		c := &reviseAdvice(checks[:1], daemons)[0]
		return Verdict{Level: levelOf(c.Severity), Headline: sentence(c.Summary), Detail: c.Why}
	case !s.Known:
		return Verdict{Level: Unknown, Headline: "The monitors are collecting reports"}
	case len(s.Health.Checks) > 0 && s.Health.Checks[0].Muted:
		return mutedHeadline(s)
	case pgsWith(&s.PGs, "remapped") > 0: // the data has been copied, but the acting set has yet to change
		return Verdict{Level: Busy, Headline: "Data is being moved", Detail: "PGs are switching to their new OSDs"}
	}
	return Verdict{Level: Good, Headline: "All is well"}
}

// hasError reports whether the first of the checks, which is the most severe, is an error.
func hasError(checks []status.Check) bool { return len(checks) > 0 && checks[0].Severity == status.Err }

// mutedHeadline returns the headline for when every problem has been muted by an operator. It still warns if data is at
// risk.
func mutedHeadline(s *status.Status) Verdict {
	var codes []string
	for i := range s.Health.Checks {
		codes = append(codes, s.Health.Checks[i].Code)
	}
	muted := "muted: " + strings.Join(codes, ", ")
	if s.PGs.LastCopy > 0 {
		return Verdict{Level: Warn, Headline: lastCopy(s.PGs.LastCopy, &s.PGs).Text, Detail: muted}
	}
	if s.PGs.NoParity > 0 {
		return Verdict{Level: Warn, Headline: noParity(s.PGs.NoParity, &s.PGs).Text, Detail: muted}
	}
	return Verdict{Level: Good, Headline: "Nothing else is wrong", Detail: muted}
}

func isMuted(s *status.Status, code string) bool {
	c := check(s, code)
	return c != nil && c.Muted
}

// missing returns the OSDs that are down but still marked in, starting with the one that has been down longest.
func missing(s *status.Status) []status.Going {
	var down []status.Going
	for _, g := range s.OSDs.Down {
		if g.In {
			down = append(down, g)
		}
	}
	slices.SortStableFunc(down, func(a, b status.Going) int { return cmp.Compare(b.Seconds, a.Seconds) })
	return down
}

// maxNamed is the maximum number of daemons or hosts that a headline names.
const maxNamed = 3

// subject formats names as a sentence subject plus verb, such as "osd.3 is", "Hosts h1 and h2 are" or "5 OSDs are".
func subject(one, many string, names []string) string {
	switch n := len(names); {
	case n == 1:
		return strings.TrimSpace(one+" "+names[0]) + " is"
	case n > maxNamed:
		return fmt.Sprintf("%d %s are", n, cmp.Or(strings.ToLower(many), "OSDs"))
	}
	last := len(names) - 1
	return strings.TrimSpace(many+" "+strings.Join(names[:last], ", ")) + " and " + names[last] + " are"
}

// sinceText describes how long OSDs have been down, and why. If withHost is true and only one OSD is down, it also
// names the host.
func sinceText(down []status.Going, withHost bool) string {
	if len(down) == 0 {
		return ""
	}
	text := "for " + units.SecondsText(down[0].Seconds)
	if host := down[0].Host; host != "" && len(down) == 1 && withHost {
		text = "on host " + host + ", " + text
	}
	if down[0].NeverUp {
		text += ", and has never been up"
	}
	if why := withoutNotes(down[0].Why); why != "" {
		text += ": " + why
	}
	return text
}

// withoutNotes returns the text with its parenthesized parts removed.
func withoutNotes(text string) string {
	for {
		before, rest, found := strings.Cut(text, " (")
		_, after, closed := strings.Cut(rest, ")")
		if !found || !closed {
			return text
		}
		text = before + after
	}
}

func levelOf(severity string) Level {
	if severity == status.Err {
		return Bad
	}
	return Warn
}

// sentence capitalizes the text, unless it starts with the name of a daemon.
func sentence(text string) string {
	if text == "" || strings.HasPrefix(text, "osd.") || strings.HasPrefix(text, "mon.") {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// uncapitalized returns a headline or an answer, for use within a sentence.
func uncapitalized(text string) string { return strings.ToLower(text[:1]) + text[1:] }

// dataOf returns the answer to "is the data safe?".
func dataOf(s *status.Status) Answer {
	p := &s.PGs
	lost, shared := pgsWith(p, "down", "incomplete", "stale"), activeCheck(s, "POOL_SHARED_HOST")
	incomplete := cmp.Or(check(s, "OSD_ORPHANED_OBJECTS"), check(s, "OSD_SPLIT_BRAIN"), check(s, "POOL_RESTORE_UNFINISHED"))
	switch {
	case p.Unfound > 0 || p.Corrupt > 0:
		return unreadable(s)
	case p.Damaged > 0:
		return Answer{Level: Bad, Text: count(p.Damaged, "object") + " inconsistent",
			Detail: "copies are corrupt or differ; zeph pg repair fixes them if an intact one is left"}
	case lost > 0 && !mayReturn(s):
		return Answer{Level: Bad, Text: "Unavailable in " + pgsText(lost, p),
			Detail: "no OSD is known to have the newest writes"}
	case lost > 0:
		return Answer{Level: Bad, Text: "Unavailable in " + pgsText(lost, p), Detail: "the newest copies are on OSDs that are down"}
	case p.TooFewShards > 0:
		return tooFewShards(p.TooFewShards, p)
	case !s.Known:
		return Answer{Level: Unknown, Text: "Not known yet"}
	case p.Unconfirmed > 0:
		return Answer{Level: Warn, Text: "Not confirmed in " + pgsText(p.Unconfirmed, p),
			Detail: "the OSDs that respond are not known to have every object"}
	case p.LastCopy > 0:
		return lastCopy(p.LastCopy, p)
	case p.NoParity > 0:
		return noParity(p.NoParity, p)
	case pgsWith(p, "peered") > 0:
		return Answer{Level: Warn, Text: "Too few copies in " + pgsText(pgsWith(p, "peered"), p), Detail: "clients are blocked until there are min_size copies"}
	case incomplete != nil:
		return Answer{Level: Warn, Text: "Objects may be missing", Detail: incomplete.Summary}
	case p.Unreplicated > 0:
		return unreplicated(s)
	case p.Degraded > 0:
		return safeWithFewer(fmt.Sprintf("%d of %d copies missing", p.Degraded, p.Copies))
	case pgsWith(p, "undersized") > 0:
		return safeWithFewer("new objects get fewer copies than they should")
	case len(missing(s)) > 0 && pgsWith(p, "peering") > 0:
		return safeWithFewer("the PGs have yet to count the missing copies")
	case check(s, "OSD_SILENT") != nil:
		return safeWithFewer(check(s, "OSD_SILENT").Summary)
	case shared != nil:
		return Answer{Level: Warn, Text: "Copies share a host in " + pgsText(shared.Count, p)}
	case p.Misplaced > 0:
		share := status.Share(p.Misplaced, p.Copies).Percent()
		return safe(fmt.Sprintf("%d of %d copies misplaced (%s %%)", p.Misplaced, p.Copies, share))
	}
	return safe("")
}

// lastCopy returns the data safety answer when n PGs are down to their last replica.
func lastCopy(n int, p *status.PGCounts) Answer {
	return Answer{Level: Warn, Text: "Only one copy left in " + pgsText(n, p), Detail: "if that disk fails before another OSD returns, data will be lost"}
}

// noParity returns the data safety verdict for the case where n erasure-coded PGs have only k shards left.
func noParity(n int, p *status.PGCounts) Answer {
	return Answer{Level: Warn, Text: "No spare shard left in " + pgsText(n, p),
		Detail: "if one more disk fails before a shard is rebuilt, data will be lost"}
}

// tooFewShards returns the data safety verdict for the case where n erasure-coded PGs have fewer than k shards.
func tooFewShards(n int, p *status.PGCounts) Answer {
	return Answer{Level: Bad, Text: "Unavailable in " + pgsText(n, p),
		Detail: "the OSDs that are up have fewer shards than reads need"}
}

// clientsOf returns the answer to "are clients served?".
func clientsOf(s *status.Status) Answer {
	p := &s.PGs
	waiting := waitingPGs(p)
	switch {
	case slices.Contains(s.Flags, "pauserd") || slices.Contains(s.Flags, "pausewr") || slices.Contains(s.Flags, "pause"):
		return Answer{Level: Warn, Text: "Blocked: the cluster is paused", Detail: "zeph flag unset pause"}
	case waiting > 0 && s.Known:
		a := Answer{Level: Bad, Text: "Blocked in " + pgsText(waiting, p)}
		if c := check(s, "PG_AVAILABILITY"); c != nil {
			a.Detail = "for " + units.SecondsText(c.Seconds)
		}
		return a
	case check(s, "OSD_FULL") != nil && check(s, "POOL_FULL") == nil && !slices.Contains(s.Flags, "full"):
		return Answer{Level: Warn, Text: "Some writes may be rejected", Detail: check(s, "OSD_FULL").Summary}
	case check(s, "OSD_FULL") != nil || check(s, "POOL_FULL") != nil:
		return Answer{Level: Bad, Text: "Can read but not write", Detail: "out of space"}
	case check(s, "OSD_WRITEFULL") != nil:
		return Answer{Level: Bad, Text: "Some writes are rejected", Detail: check(s, "OSD_WRITEFULL").Summary}
	case !s.Known:
		return Answer{Level: Unknown, Text: "Not known yet"}
	case p.Corrupt > 0 && p.Corrupt >= p.Unfound:
		return Answer{Level: Bad, Text: "Some operations fail", Detail: "corrupt objects cannot be read"}
	case p.Unfound > 0:
		return Answer{Level: Bad, Text: "Some operations are blocked", Detail: "access to unfound objects waits, as do listings of their pools"}
	case check(s, "OSD_UNREACHABLE") != nil:
		return Answer{Level: Bad, Text: "Some operations are blocked", Detail: check(s, "OSD_UNREACHABLE").Summary}
	case blocksReads(s):
		return Answer{Level: Bad, Text: "Some reads are blocked", Detail: "primaries cannot renew their read leases in time"}
	case p.PrimaryFull > 0:
		return Answer{Level: Bad, Text: "Listings are blocked in " + pgsText(p.PrimaryFull, p),
			Detail: "the primary has no space for its missing objects; to use another one: zeph osd primary-affinity OSD 0"}
	case pgsWith(p, "recovery_toofull") > 0:
		return Answer{Level: Bad, Text: "Some writes are blocked in " + pgsText(pgsWith(p, "recovery_toofull"), p),
			Detail: "a write waits until its object is recovered, and an OSD has no space for that"}
	}
	if c := check(s, "SLOW_OPS"); c != nil {
		return Answer{Level: Warn, Text: "Some operations are slow", Detail: c.Summary}
	}
	// The PGs of an OSD that is unresponsive but still marked up keep the state that they last reported.
	if c := cmp.Or(check(s, "OSD_SILENT"), check(s, "OSD_HEARTBEAT")); c != nil {
		return Answer{Level: Warn, Text: "Some operations may be blocked", Detail: c.Summary}
	}
	if p.Unconfirmed > 0 {
		return Answer{Level: Warn, Text: "Some reads may be blocked",
			Detail: "a read waits until the PG's OSDs have enough of its object"}
	}
	if c := check(s, slowPingsCode); c != nil {
		return Answer{Level: Warn, Text: "Some operations are slow", Detail: c.Summary}
	}
	return served(s.IO.ReadOps + s.IO.WriteOps)
}

const slowPingsCode = "OSD_SLOW_PING_TIME_BACK"

// blocksReads reports whether round trips between OSDs take too long for read leases.
func blocksReads(s *status.Status) bool {
	c := check(s, slowPingsCode)
	return c != nil && c.SlowPings != nil && c.SlowPings.BlocksReads
}

// served returns the answer for clients that are being served, at the given number of operations per second.
func served(ops uint64) Answer {
	a := Answer{Level: Good, Text: "Served"}
	if ops > 0 {
		a.Detail = rateText(ops)
	}
	return a
}

func rateText(ops uint64) string { return count(ops, "operation") + " per second" }

// nextOf returns the answer to "what happens next?": either what the cluster will do automatically, or what the
// operator should do.
func nextOf(s *status.Status, daemons []Daemon) Answer {
	if a, ok := neededNext(s, daemons); ok {
		return a
	}
	if a, ok := stallNext(s); ok {
		return a
	}
	down := missing(s)
	failed := unplanned(down)
	soonest := -1
	for i, g := range down {
		if g.OutSeconds >= 0 && (soonest < 0 || g.OutSeconds < down[soonest].OutSeconds) {
			soonest = i
		}
	}
	if len(s.Resizing) > 0 && len(down) == 0 && s.PGs.Degraded == 0 && len(checksOf(s)) == 0 {
		return nextStep(&s.Resizing[0])
	}
	// The data on a down OSD counts as pending recovery, although nothing is copied until the OSD is marked out. While
	// OSDs are down, report recovery only if some PG is actually recovering or backfilling.
	if a, ok := recovery(s); ok && (len(down) == 0 || pgsWith(&s.PGs, "recovering", "backfilling") > 0) {
		return a
	}
	switch {
	case len(down) > 0 && len(failed) == 0 && waitingPGs(&s.PGs) == peeringPGs(&s.PGs):
		if !hasError(checksOf(s)) { // a health error takes priority, because its advice is more urgent
			return afterMaintenance(down)
		}
	case len(down) > 0 && s.OSDs.NoPlace && !isMuted(s, "OSD_DOWN"):
		return startOSDs(down, daemons, "CRUSH finds no other OSDs for their copies")
	case soonest >= 0 && recoveryFlag(s) != "":
		return startOSDs(down, daemons, "the flag "+recoveryFlag(s)+" holds up recovery")
	case soonest >= 0:
		g := &down[soonest]
		detail := g.OSD.String() + " will then be marked out"
		if isPartitioned(daemons, g.OSD.String()) {
			detail += ", unless you heal the partition"
		}
		return Answer{Level: Busy, Text: "Recovery starts in " + units.SecondsText(g.OutSeconds), Detail: detail, Seconds: g.OutSeconds}
	case len(down) > 0 && !isMuted(s, "OSD_DOWN"):
		held := failed
		if len(held) == 0 {
			held = down
		}
		why := fmt.Sprintf("recovery waits because %s (override: zeph osd out %s)", held[0].Held, idsOf(held))
		return startOSDs(down, daemons, why)
	}
	if short, at := shortPool(checksOf(s)); at >= 0 {
		return Answer{Level: Warn, Text: needsAction, Detail: short.Advice()}
	}
	checks := reviseAdvice(checksOf(s), daemons)
	needsMore := func(c status.Check) bool { return !slices.Contains(peeringSymptoms, c.Code) }
	if agree(s) && !hasError(checks) && !slices.ContainsFunc(checks, needsMore) {
		return noAction(Busy, "the PGs will serve again once they finish peering")
	}
	fallback := noAction(Good, "")
	for i := range checks {
		c, step := &checks[i], 0
		if len(c.Next) > 1 && remedyAt(c, 0).Kind == status.Inspect {
			step = 1
		}
		switch r := remedyAt(c, step); {
		case len(c.Next) == 0:
		case r.Kind != status.Await:
			return Answer{Level: Warn, Text: needsAction, Detail: c.Next[step]}
		case fallback.Level == Good: // a later check may still need an action
			fallback = waitFor(r.Wait, r.Reason)
		}
	}
	return fallback
}

// nextStep returns the answer to "what happens next?" for a pool that is being resized.
func nextStep(r *status.Resize) Answer {
	a := Answer{Level: Busy, Text: "More PGs move to their own OSDs"}
	switch {
	case r.Next != "":
		return Answer{Level: Warn, Text: needsAction, Detail: r.Next}
	case r.PGNum < r.PGNumTarget:
		a.Text = "More PGs split"
	case r.PGPNum > r.PGPNumTarget:
		a.Text = "More PGs move to their parents' OSDs"
	}
	if r.Waits != "" {
		a.Detail = "the next step waits " + r.Waits
	}
	return a
}

// copies reports whether the cluster is creating replicas, or is about to. While an OSD is down but not out, replicas
// are missing, but no other OSD is assigned to hold them yet.
func copies(s *status.Status) bool {
	if len(s.Moving) == 0 {
		return false
	}
	return slices.ContainsFunc(s.Moving, func(m status.Moving) bool { return m.Rate > 0 }) ||
		pgsWith(&s.PGs, "recovering", "recovery_wait", "backfilling", "backfill_wait") > 0
}

// onlyMisplaced reports whether data has to move although no replica is missing, as after adding or draining OSDs.
func onlyMisplaced(p *status.PGCounts) bool { return p.Misplaced > 0 && p.Degraded == 0 }

// recovery returns an estimate of how long the ongoing data movement will take.
func recovery(s *status.Status) (Answer, bool) {
	var left, rate uint64
	var seconds int64
	for i := range s.Moving {
		m := &s.Moving[i]
		left, rate = left+m.LeftBytes, rate+m.Rate
		if seconds >= 0 {
			seconds = max(seconds, m.ETASeconds)
		}
		if m.ETASeconds < 0 {
			seconds = -1
		}
	}
	if left == 0 || !copies(s) {
		return Answer{}, false
	}
	a := Answer{Level: Busy, Text: "Time left not known yet", Detail: units.SizeText(left) + " left"}
	if rate > 0 { // it is also 0 until it has been measured
		a.Detail += ", " + units.SizeText(rate) + "/s"
	}
	if seconds > 0 {
		a.Text, a.Seconds = "Whole again in "+units.SecondsText(seconds), seconds
		if onlyMisplaced(&s.PGs) {
			a.Text = "Movement ends in " + units.SecondsText(seconds)
		} else if dataOf(s).Level == Bad {
			a.Text = "Recovery ends in " + units.SecondsText(seconds)
		}
	}
	return a, true
}

// checksOf returns the active health checks. It omits muted checks, and checks that the more recent PG states
// contradict. Blocked reads come before other warnings.
func checksOf(s *status.Status) []status.Check {
	var all []status.Check
	for _, c := range s.Health.Checks {
		over := c.Muted || (c.Code == "PG_AVAILABILITY" && waitingPGs(&s.PGs) == 0) ||
			(c.Code == "PG_DEGRADED" && pgsWith(&s.PGs, "clean") == s.PGs.Total)
		switch {
		case over:
		case c.Code == slowPingsCode && blocksReads(s) && !hasError(all):
			all = slices.Insert(all, 0, c)
		default:
			all = append(all, c)
		}
	}
	return all
}

// longestPeering is the longest time, in milliseconds, that PGs normally spend peering after a map change.
const longestPeering = 10_000

// agree reports whether PGs are blocked only because they are peering after a map change.
func agree(s *status.Status) bool {
	waiting := waitingPGs(&s.PGs)
	return waiting > 0 && s.Known && s.Changed > 0 && s.TimeMS-s.Changed < longestPeering && len(missing(s)) == 0 &&
		peeringPGs(&s.PGs) == waiting
}

func check(s *status.Status, code string) *status.Check {
	for i := range s.Health.Checks {
		if s.Health.Checks[i].Code == code {
			return &s.Health.Checks[i]
		}
	}
	return nil
}

// pgsWith counts the PGs whose state includes any of the given words.
func pgsWith(p *status.PGCounts, words ...string) int {
	n := 0
	for _, st := range p.States {
		if slices.ContainsFunc(strings.Split(st.State, "+"), func(w string) bool { return slices.Contains(words, w) }) {
			n += st.Count
		}
	}
	return n
}

// waitingPGs counts the PGs that are not currently serving clients.
func waitingPGs(p *status.PGCounts) int {
	waiting := p.Total + p.Unjoined
	for _, st := range p.States {
		if status.Serves(st.State) {
			waiting -= st.Count
		}
	}
	return waiting
}

// peeringPGs counts the PGs that are briefly unavailable while they react to a map change.
func peeringPGs(p *status.PGCounts) int { return pgsWith(p, "peering", "activating", "wait") }

func pgsText(n int, p *status.PGCounts) string {
	return fmt.Sprintf("%d of %s", n, units.CountText(p.Total, "PG"))
}

func count(n uint64, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
