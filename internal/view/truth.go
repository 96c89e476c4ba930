package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// JudgeFrame returns the verdict (health summary) for a frame, which must list all PGs. Judge uses only the monitors'
// status, whereas JudgeFrame also uses information that is available only in a lab or the simulator: daemons that have
// failed although the osdmap still shows them as up, and clients that are blocked.
func JudgeFrame(f *Frame) Verdict { return truthOf(f).verdict() }

// Conclude sets the fields that follow from the rest of a frame: Verdict and Unnoticed.
func (f *Frame) Conclude() {
	t := truthOf(f)
	f.Verdict, f.Unnoticed = t.verdict(), nil
	if !t.hasDetails() {
		return
	}
	for i := range f.PGs.PGs {
		if p := &f.PGs.PGs[i]; !t.isReportedBlocked(p) && t.isBroken(p) {
			f.Unnoticed = append(f.Unnoticed, p.PG)
		}
	}
}

// truth holds the actual state of the daemons in a frame, which the monitors may not have noticed yet.
type truth struct {
	*Frame
	osds      map[osdmap.OSDID]*Daemon // the OSDs that the osdmap shows as up, if their actual state is known
	unnoticed map[osdmap.OSDID]string  // the fault of each one that has failed
}

func truthOf(f *Frame) *truth {
	t := &truth{f, make(map[osdmap.OSDID]*Daemon), make(map[osdmap.OSDID]string)}
	if !t.hasDetails() {
		return t
	}
	for _, n := range f.Tree.Nodes {
		d := daemonNamed(f.Daemons, n.Name)
		if n.Type != "osd" || n.Status != "up" || d == nil {
			continue
		}
		t.osds[osdmap.OSDID(n.ID)] = d
		if word := d.trouble(); word != "" {
			t.unnoticed[osdmap.OSDID(n.ID)] = word
		}
	}
	return t
}

// hasDetails reports whether the frame has what it takes to compare the daemons with the monitors' view.
func (t *truth) hasDetails() bool {
	return t.Status != nil && len(t.Daemons) > 0 && t.Tree != nil && t.PGs != nil
}

func (t *truth) verdict() Verdict {
	f := t.Frame
	if f.Status == nil {
		v := t.withoutLeader()
		v.allowForFaults(f.Faults)
		return v
	}
	v := t.withLeader()
	v.matchNext(f.Status)
	v.allowForFaults(f.Faults)
	v.allowForChaos(f.Status)
	v.isMaintenance, v.Data.assures, v.Next.assures = false, 0, 0 // so that a verdict equals its copy from JSON
	return v
}

// withLeader returns the verdict for a frame that has the monitors' status.
func (t *truth) withLeader() Verdict {
	f := t.Frame
	v := verdictOf(f.Status, f.Daemons)
	if f.PGs != nil {
		v.Clients = t.clients(v.Clients)
	}
	if !t.hasDetails() {
		return v
	}
	v.Data = t.data(v.Data)
	if len(t.unnoticed) > 0 {
		known := ""
		if len(missing(f.Status)) > 0 {
			known = headline(f.Status, f.Daemons).Headline // unlike Judge's headline, this omits "the data is safe"
		}
		v.Level, v.Headline, v.Detail, v.Next = Warn, t.headline(known), "The monitors have not noticed yet", t.next()
	} else if v.Level == Good {
		t.addFaults(&v)
	}
	v.matchAnswers()
	if v.Clients.Level == Bad || v.Data.Level == Bad {
		v.Level = Bad
	}
	return v
}

// trouble returns a short description of the daemon's fault, or "" if it has not failed.
func (d *Daemon) trouble() string {
	switch {
	case d.State != Runs && d.State != Starting:
		return string(d.State)
	case d.Disk == "stuck":
		return "stuck"
	case d.Cut == CutOff:
		return "cut off"
	}
	return ""
}

// maxParts is the maximum number of different problems that a headline names.
const maxParts = 2

// headline returns a headline that names the faulty OSDs that the osdmap still shows as up. The argument known is the
// headline for the OSDs that are already marked down, and may be empty.
func (t *truth) headline(known string) string {
	byTrouble := make(map[string][]string)
	for _, d := range t.Daemons {
		for id, word := range t.unnoticed {
			if id.String() == d.Name {
				byTrouble[word] = append(byTrouble[word], d.Name)
			}
		}
	}
	var parts []string
	for _, word := range []string{string(Dead), string(Paused), string(Hung), "stuck", "cut off"} {
		if names := byTrouble[word]; names != nil {
			parts = append(parts, subject("", "", names)+" "+word)
		}
	}
	if known != "" {
		parts = append(parts, uncapitalized(known))
	}
	if len(parts) > maxParts {
		return fmt.Sprintf("%d OSDs are not working", len(t.unnoticed)+len(missing(t.Status)))
	}
	return strings.Join(parts, ", ")
}

// next describes what will happen to the faulty OSDs that the osdmap still shows as up.
func (t *truth) next() Answer {
	switch {
	case len(t.unnoticed) >= t.Status.OSDs.Up:
		return Answer{Level: Warn, Text: needsAction, Detail: "no working OSD is left to report the others"}
	case slices.Contains(t.Status.Flags, "nodown"):
		return Answer{Level: Warn, Text: needsAction, Detail: "the nodown flag is set, so the map keeps showing them as up"}
	}
	a := Answer{Level: Busy, Text: "Other OSDs will report it", Detail: "once it is marked down, the PGs continue without it"}
	if n := t.tooFewWork(); n > 0 {
		a.Level, a.Detail = Warn, pgsText(n, &t.Status.PGs)+" cannot continue without it: too few copies"
	}
	return a
}

// tooFewWork counts the PGs that will stop serving clients once the failed OSDs are marked down.
func (t *truth) tooFewWork() int {
	n := 0
	for i := range t.PGs.PGs {
		p := &t.PGs.PGs[i]
		work := 0
		for _, id := range p.Acting {
			if id >= 0 && t.unnoticed[id] == "" {
				work++
			}
		}
		if work < max(1, p.MinSize) {
			n++
		}
	}
	return n
}

// addFaults amends the headline to mention a fault that has had no effect yet, in a cluster that the monitors still
// consider healthy.
func (t *truth) addFaults(v *Verdict) {
	for i := range t.Daemons {
		d := &t.Daemons[i]
		switch word := d.trouble(); {
		case !isOSD(d.Name) && !t.isVoter(d):
			continue
		case word != "" && isOSD(d.Name):
			v.Headline, v.Detail = d.Name+" is "+word, "The cluster can do without it"
		case word != "" && !t.canElect():
			v.Headline, v.Detail = d.Name+" is "+word, "The other monitors are too few for a quorum"
			v.Next = NoLeader("").Next
		case word != "":
			v.Headline, v.Detail = d.Name+" is "+word, "The other monitors carry on"
		case d.Disk != "":
			v.Headline, v.Detail = t.slowDisks()
		case d.Cut == CutPartly:
			v.Headline, v.Detail = d.Name+" is cut off from "+listOf(d.CutFrom, "daemons"), ""
		case d.Delayed:
			v.Headline = "The messages of " + listOf(delayed(t.Daemons), "daemons") + " are delayed"
			v.Detail = "Whatever depends on them takes longer"
		default:
			continue
		}
		v.Level = Warn
		return
	}
	// The simulator's random faults name no side.
	if slices.ContainsFunc(t.Daemons, func(d Daemon) bool { return d.Cut == CutOpposite }) {
		v.Level, v.Headline, v.Detail = Warn, "Some daemons cannot reach each other", ""
	}
}

// slowDisks returns the headline and the detail for the daemons whose disks are slow.
func (t *truth) slowDisks() (headline, detail string) {
	var names []string
	for _, d := range t.Daemons {
		if d.Disk == "slow" {
			names = append(names, d.Name)
		}
	}
	if len(names) == 1 {
		return "The disk of " + names[0] + " is slow", "Writes have to wait for it"
	}
	return "The disks of " + listOf(names, "daemons") + " are slow", "Writes have to wait for them"
}

// listOf joins names with commas. A list longer than maxNamed is replaced by a count, such as "5 OSDs", where the
// argument many is the plural noun.
func listOf(names []string, many string) string {
	if len(names) > maxNamed {
		return fmt.Sprintf("%d %s", len(names), many)
	}
	return strings.Join(names, ", ")
}

// withoutLeader returns the verdict for when the monitors have no leader.
func (t *truth) withoutLeader() Verdict {
	var broken []string
	for i := range t.Daemons {
		d := &t.Daemons[i]
		if word := d.trouble(); word != "" && t.isVoter(d) {
			broken = append(broken, d.Name+" is "+word)
		}
	}
	v := NoLeader(strings.Join(broken, ", "))
	if slices.ContainsFunc(t.Daemons, func(d Daemon) bool {
		return t.isVoter(&d) && isPartitioned(t.Daemons, d.Name)
	}) {
		v.Next.Detail = "heal the partition: " + v.Next.Detail
	}
	if t.canElect() {
		v.Next = Answer{Level: Busy, Text: "Another monitor will take over", Detail: "a majority is running and will elect a leader"}
	}
	if len(t.Clients) > 0 {
		v.Clients = t.clientsWithoutLeader()
	}
	return v
}

// clientsWithoutLeader answers "are clients served?" from what the simulator sees at the clients and primaries.
func (t *truth) clientsWithoutLeader() Answer {
	if longest := t.longestWait(); longest != "" {
		return Answer{Level: Bad, Text: "Blocked", Detail: longest}
	}
	for _, state := range t.PGStates {
		if !status.Serves(state) {
			return Answer{Level: Bad, Text: "Blocked", Detail: "PGs that have lost an OSD wait for a new map"}
		}
	}
	if t.ClientOps != nil && *t.ClientOps > 0 {
		return Answer{Level: Good, Text: "Served", Detail: rateText(*t.ClientOps) + ", since reads and writes need no monitor"}
	}
	return Answer{Level: Good, Text: "Served", Detail: "OSDs keep serving as long as nothing changes"}
}

// data adjusts the answer to "is the data safe?" by counting replicas on failed OSDs as missing.
func (t *truth) data(a Answer) Answer {
	lacking, last, gone := 0, t.Status.PGs.LastCopy, 0
	atK, belowK := t.Status.PGs.NoParity, 0
	for i := range t.PGs.PGs {
		if !t.isBroken(&t.PGs.PGs[i]) { // OSDs that are cut off together keep their PGs
			continue
		}
		broken, working := 0, 0
		for _, id := range t.PGs.PGs[i].Acting {
			if t.unnoticed[id] != "" {
				broken++
			} else if id >= 0 {
				working++
			}
		}
		if broken > 0 {
			lacking++
		}
		switch k := t.PGs.PGs[i].K; {
		case broken == 0:
		case working == 0:
			gone++
		case working < k:
			belowK++
		case working == k:
			atK++
		case working == 1:
			last++
		}
	}
	switch {
	case a.Level == Bad:
	case gone > 0:
		return Answer{Level: Bad, Text: "Unavailable in " + pgsText(gone, &t.Status.PGs), Detail: "none of their OSDs is working"}
	case belowK > 0:
		return tooFewShards(belowK, &t.Status.PGs)
	case t.Status.PGs.Unconfirmed > 0: // the remaining members may not have the data
	case last > 0:
		return lastCopy(last, &t.Status.PGs)
	case atK > 0:
		return noParity(atK, &t.Status.PGs)
	case lacking > 0 && a.Level == Good:
		return safeWithFewer("a copy is missing in " + pgsText(lacking, &t.Status.PGs))
	}
	return a
}

// longWait is how long an operation must be outstanding, in milliseconds, before its client counts as blocked.
const longWait = 1000

// longestWait describes what the longest-blocked client is waiting for. It returns "" if no client has been waiting for
// at least longWait.
func (t *truth) longestWait() string {
	if len(t.Clients) == 0 {
		return ""
	}
	c := slices.MaxFunc(t.Clients, func(a, b Client) int { return cmp.Compare(a.WaitsMS, b.WaitsMS) })
	if c.WaitsMS < longWait {
		return ""
	}
	return fmt.Sprintf("for %s, such as %s: %s", units.SecondsText(c.WaitsMS/1000), c.Name, c.Op)
}

// clients adjusts the answer to "are clients served?" for faults and waiting clients that the monitors do not know
// about.
func (t *truth) clients(a Answer) Answer {
	waiting, laggy, peering := 0, 0, 0
	for i := range t.PGs.PGs {
		switch p := &t.PGs.PGs[i]; {
		case t.isBroken(p):
			waiting++
		case status.HasState(p.State, "stale"): // it has no primary, and the rest of its state is out of date
			waiting++
		case status.HasState(p.State, "laggy"): // only reads need the lease that its primary is missing
			laggy++
		case mayHavePeered(p):
			peering++
		case t.isReportedBlocked(p):
			waiting++
		}
	}
	longest := t.longestWait()
	switch {
	// A pause flag already explains why clients are waiting.
	case slices.Contains(t.Status.Flags, "pauserd") || slices.Contains(t.Status.Flags, "pausewr"):
	case waiting > 0:
		detail := longest
		if detail == "" && laggy > 0 {
			detail = "reads also wait in " + units.CountText(laggy, "other PG")
		}
		return Answer{Level: Bad, Text: "Blocked in " + pgsText(waiting, &t.Status.PGs), Detail: detail}
	case laggy > 0:
		return Answer{Level: Bad, Text: "Cannot read in " + pgsText(laggy, &t.Status.PGs), Detail: longest}
	case peering > 0 && longest == "" && t.Status.PGs.Unjoined == 0:
		return Answer{Level: Warn, Text: "May be blocked in " + pgsText(peering, &t.Status.PGs),
			Detail: "they pause to peer, and have not reported since"}
	case longest != "" && a.Level != Bad:
		return Answer{Level: Bad, Text: "Blocked", Detail: longest}
	case a.Level != Good && a.Level != Unknown:
	case t.ClientOps != nil:
		return served(*t.ClientOps)
	case len(t.Clients) > 0: // they have only just started, and the monitors' rate is from before that
		return served(0)
	}
	return a
}

// isReportedBlocked reports whether a PG's state shows that it does not serve. The state "unknown" shows nothing while
// a new monitor leader is still collecting reports.
func (t *truth) isReportedBlocked(p *status.PG) bool {
	isAwaited := p.State == "unknown" && !(t.Status.Known && t.PGs.Known)
	return !status.Serves(p.State) && !isAwaited
}

// reportSeconds is how long a PG's new state may take to reach the monitors.
const reportSeconds = 2

// mayHavePeered reports whether a PG is shown as peering, but may be serving again. Peering usually takes less time than
// its report does.
func mayHavePeered(p *status.PG) bool {
	isPeering := status.HasState(p.State, "peering") || status.HasState(p.State, "activating")
	return isPeering && (p.Epoch < p.Interval || p.Seconds < reportSeconds)
}

// isBroken reports whether a fault keeps a PG from completing writes. One failed OSD or link in the acting set is
// enough, because every acting OSD must acknowledge a write.
func (t *truth) isBroken(p *status.PG) bool {
	primary := t.osds[p.Primary]
	if primary != nil && primary.CutFromClients {
		return true
	}
	return slices.ContainsFunc(p.Acting, func(id osdmap.OSDID) bool {
		d := t.osds[id]
		if d == nil {
			return false
		}
		return d.State != Runs || d.Disk == "stuck" || slices.Contains(d.CutFrom, p.Primary.String())
	})
}
