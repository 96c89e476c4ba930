package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func checkDown(v *softstate.View) *check {
	var in []status.Going
	var ids []osdmap.OSDID
	osds := v.OSDCounts()
	for _, g := range osds.Down {
		if g.In {
			in, ids = append(in, g), append(ids, g.OSD)
		}
	}
	if len(in) == 0 {
		return nil
	}
	c := &check{Code: "OSD_DOWN", Severity: status.Warn, Summary: aboutOSDs(ids, "is down", "are down")}
	if len(in) == 1 && in[0].Host != "" {
		c.Summary = fmt.Sprintf("%v (host %s) is down", in[0].OSD, in[0].Host)
	}
	var d details
	for i := range in {
		if d.next() {
			d.lines = append(d.lines, downText(&in[i], in[:i]))
		}
	}
	c.Detail = d.list()
	locked, others := splitLockedOut(v, ids)
	c.Next = append([]advice{run("zeph osd tree")}, lockedOutAdvice(v, locked)...)
	if len(others) == 0 {
		c.Why = lockedOutWhy(locked)
		return c
	}
	in = slices.DeleteFunc(in, func(g status.Going) bool { return v.IsLockedOut(g.OSD) })
	// Base the advice on a failed OSD, if there is one, rather than on one that is down for maintenance.
	first := &in[max(0, slices.IndexFunc(in, func(g status.Going) bool { return g.Maintenance == "" }))]
	if i := slices.IndexFunc(in, func(g status.Going) bool { return g.IfFailed != "" }); i >= 0 && first.IfFailed == "" {
		first = &in[i] // an OSD that PGs depend on is more urgent
	}
	c.Why = "the affected PGs continue with fewer replicas, or block if too few are left; "
	if v.Map.Has(osdmap.FlagNoUp) {
		c.Next = append(c.Next, say("no OSD can rejoin while the flag noup is set").run("zeph flag unset noup"))
	}
	c.Next = append(c.Next, downAdvice(v, first))
	c.Next = append(c.Next, partitionedOSDAdvice(v, first)...)
	switch {
	case first.IfFailed != "":
		c.Why += first.OSD.String() + " may hold data that no other OSD has"
		c.Next = append(c.Next, ifFailedAdvice(v.Needs()[first.OSD], first.OSD))
	case first.Destroyed:
		c.Why += first.OSD.String() + " is waiting for its new disk"
	case osds.NoPlace:
		c.Why += "CRUSH finds no other OSDs for the missing replicas"
		c.Next = append(c.Next, say("if its disk has failed, fit a new one").
			run("zeph osd replace %d --yes", int32(first.OSD)))
	case recoveryFlag(v) != "":
		c.Why += "the flag " + recoveryFlag(v) + " holds up the rebuilding of the missing replicas"
		c.Next = append(c.Next, say("to let them be rebuilt once it is marked out").
			run("zeph flag unset %s", recoveryFlag(v)))
	case first.OutSeconds >= 0:
		c.Why += "once an OSD is marked out, its replicas are rebuilt elsewhere"
		c.Next = append(c.Next,
			say("or wait: in %s, %v will be marked out and its data recovered on other OSDs",
				units.SecondsText(first.OutSeconds), first.OSD),
			say("to prevent that during maintenance").
				run("zeph flag set noout %s", cmp.Or(first.Host, first.OSD.String())))
	default:
		c.Why += "once an OSD is marked out, its replicas are rebuilt elsewhere"
		c.Next = append(c.Next, say("if it is permanently lost, recover its data on other OSDs").
			run("zeph osd out %d", int32(first.OSD)))
	}
	return c
}

// downText describes an OSD that is down: for how long, why, and whether it will be marked out. To avoid repetition, it
// omits the reason for not marking the OSD out if a previously described OSD (listed in earlier) has the same reason.
func downText(g *status.Going, earlier []status.Going) string {
	text := fmt.Sprintf("%v (host %s) has been down for %s", g.OSD, cmp.Or(g.Host, "unknown"), units.SecondsText(g.Seconds))
	if g.NeverUp {
		text += ", and has never been up"
	}
	if g.Why != "" {
		text += ": " + g.Why
	}
	if g.Waits != "" {
		text += "; it is running but waiting: " + g.Waits
	}
	if g.OutSeconds >= 0 {
		return text + "; will be marked out in " + units.SecondsText(g.OutSeconds)
	}
	if slices.ContainsFunc(earlier, func(o status.Going) bool { return o.Held == g.Held }) {
		return text + "; will not be marked out either"
	}
	return text + "; will not be marked out: " + g.Held
}

// downAdvice returns what to do about an OSD that is down.
func downAdvice(v *softstate.View, g *status.Going) advice {
	start := startOSDAdvice(v, g)
	switch reason := v.OSD(g.OSD).Reason; {
	case g.Destroyed:
		return say("start %v with an empty data directory", g.OSD)
	case lostAddrAdvice(v, g.OSD).text != "":
		return lostAddrAdvice(v, g.OSD)
	case reason == wire.NoProgress:
		return say("check the log and disk of %v: it replies to pings but is making no progress; it will rejoin once it recovers", g.OSD)
	case g.Waits != "" && reason != 0:
		return peersAdvice(v, say("check the network between %v and its peers: it will rejoin once it can reach enough of them; %s", g.OSD, fullPackets))
	case g.Waits != "":
		return waitAdvice("wait", g.OSD.String()+" will rejoin automatically")
	case reason == wire.Blocked:
		return peersAdvice(v, say("check the network between %v and its peers: %s", g.OSD, fullPackets))
	case g.Silent:
		return silentOSDAdvice(v, g)
	case reason == wire.Refused:
		return start.within("if its process is running, find out what is refusing connections to it; otherwise ", "")
	}
	return start
}

// flagMeanings describes the effect of each cluster flag.
var flagMeanings = map[osdmap.Flags]string{
	osdmap.FlagPauseRead:   "client reads are blocked",
	osdmap.FlagPauseWrite:  "client writes are blocked",
	osdmap.FlagNoUp:        "OSDs that start are not marked up, so they serve nothing",
	osdmap.FlagNoDown:      "failed OSDs are not marked down, so operations that need them block",
	osdmap.FlagNoOut:       "down OSDs are not marked out, so their replicas are not rebuilt elsewhere",
	osdmap.FlagNoIn:        "OSDs that start are not marked in, so they get no data",
	osdmap.FlagNoBackfill:  "no data is backfilled to OSDs that are new or have been down for a long time",
	osdmap.FlagNoRecover:   "missing replicas are not recovered, unless a client is waiting for them",
	osdmap.FlagNoScrub:     "replicas are not compared",
	osdmap.FlagNoDeepScrub: "replicas are not read and compared in full, so corruption can go unnoticed",
	osdmap.FlagNoRebalance: "data moves only to replace missing replicas, so new OSDs stay empty",
}

func checkFlags(v *softstate.View) *check {
	f := v.Map.Flags() &^ (osdmap.FlagFull | osdmap.FlagNearFull)
	if f == 0 {
		return nil
	}
	c := &check{
		Code: "OSDMAP_FLAGS", Severity: status.Warn, Summary: fmt.Sprintf("flags are set: %v", f),
		Why: "an operator has disabled something that the cluster normally does", Next: []advice{run("zeph flag ls")},
	}
	words := status.List(f.String())
	if len(words) == 1 {
		c.Summary = fmt.Sprintf("flag %v is set", f)
	}
	for _, w := range words {
		one, _ := osdmap.ParseFlag(w)
		c.Detail = append(c.Detail, fmt.Sprintf("%s: %s%s", w, flagMeanings[one], whoSetFlag(v, one)))
	}
	if f&osdmap.FlagPause == osdmap.FlagPause {
		words = append(status.List((f &^ osdmap.FlagPause).String()), "pause")
	}
	for _, w := range words {
		c.Next = append(c.Next, say("if it is no longer needed").run("zeph flag unset %s", w))
	}
	return c
}

// whoSetFlag returns who set a flag and when, if the recent cluster log shows it.
func whoSetFlag(v *softstate.View, f osdmap.Flags) string {
	left := 1000
	for line := range v.History.Lines() {
		if left--; left < 0 {
			break
		}
		name, ok := strings.CutPrefix(line.Text, "flag set: flag ")
		name, set := strings.CutSuffix(name, " is set")
		if !ok || !set {
			continue
		}
		if one, err := osdmap.ParseFlag(name); err == nil && one&f != 0 {
			return fmt.Sprintf("; set by %s %s ago", line.Who, units.SecondsText(int64(v.Now.Wall-min(v.Now.Wall, line.Time))/1000))
		}
	}
	return ""
}

func checkTooFewOSDs(v *softstate.View) *check {
	n, size := v.OSDCounts().Total, v.Settings.DefaultSize
	if n >= size {
		return nil
	}
	c := &check{
		Code: "TOO_FEW_OSDS", Severity: status.Warn, Summary: fmt.Sprintf("the cluster has %s, but a new pool needs %d by default", units.CountText(n, "OSD"), size),
		Why:  "each replica needs its own OSD, so such a pool would be undersized",
		Next: []advice{run("zeph osd tree")},
	}
	c.Next = append(c.Next, addOSDsAdvice(v))
	if n > 1 { // a size of 1 would turn replication off
		c.Next = append(c.Next, say("if the cluster will stay this small, lower the default pool size").
			run("zeph config set mon osd_pool_default_size %d", n))
	}
	return c
}

// promisedDrift is the maximum clock drift that leases tolerate, in parts per million (protocol 6.2).
const promisedDrift = 10_000

func checkClockDrift(v *softstate.View) *check {
	c := &check{
		Code: "OSD_CLOCK_DRIFT", Severity: status.Err, Summary: "OSD clocks are running at different rates",
		Why: "clock rates must not differ by more than 1 %; beyond that, a partitioned OSD might briefly serve stale data",
	}
	var d details
	pairs := make(map[osdmap.OSDID]int)
	suspect := osdmap.NoOSD // the OSD that appears in the most drifting pairs
	for _, id := range v.SortedOSDs() {
		for _, other := range v.OSDs[id].Beacon.Drifts {
			tolerable := other.Parts <= promisedDrift && other.Parts >= -promisedDrift
			if tolerable || !v.OSDs[id].Up || !v.OSD(other.OSD).Up {
				continue
			}
			parts, how := uint64(other.Parts), "faster"
			if other.Parts < 0 {
				parts, how = uint64(-int64(other.Parts)), "slower"
			}
			d.add("the clock of %v runs %s %% %s than the clock of %v", other.OSD, status.Share(parts, 1_000_000).Percent(), how, id)
			for _, one := range []osdmap.OSDID{id, other.OSD} {
				if pairs[one]++; suspect == osdmap.NoOSD || pairs[one] > pairs[suspect] {
					suspect = one
				}
			}
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	c.Next = []advice{
		run("zeph osd stats %d", int32(suspect)),
		say("stop the OSD with the bad clock, which is the one that differs from several others"),
		say("check the clock source on its host"),
	}
	if pairs[suspect] > 1 {
		c.Summary = fmt.Sprintf("the clock of %v runs at a different rate than other OSDs' clocks", suspect)
		c.Next[1] = say("stop %v until its clock is fixed", withHost(v, suspect))
	}
	return c
}

func checkSilent(v *softstate.View) *check {
	silent := v.SilentOSDs()
	held := v.WhySilentStayUp(silent)
	if held == "" {
		return nil
	}
	c := &check{
		Code: "OSD_SILENT", Severity: status.Warn,
		Summary: aboutOSDs(silent, "is sending no beacons but is still marked up", "are sending no beacons but are still marked up"),
	}
	locked, others := splitLockedOut(v, silent)
	c.Why = lockedOutWhy(locked)
	if len(locked) > 0 {
		c.Next = append([]advice{run("zeph osd tree")}, lockedOutAdvice(v, locked)...)
	}
	if len(others) > 0 {
		c.Why = "the leader, mon." + v.Self.Name + ", gets no beacons from them but does not mark them down: " + held +
			". It is more likely that the network to the leader is broken"
		c.Next = append(c.Next, run("zeph heartbeat matrix"))
		if v.Recovered && v.OSD(others[0]).BeaconAt == 0 {
			c.Why += ", or that they do not know the recovered monitors"
			c.Next = append(c.Next, findAdvice(v))
		}
		c.Next = append(c.Next,
			say("check the network between these OSDs and mon.%s", v.Self.Name),
			say("make another monitor the leader").run("zeph mon transfer"),
			say("if they are really down, mark them down").
				run("zeph osd down %s", idList(others[:min(len(others), maxDetails)])))
	}
	var d details
	for _, id := range silent {
		d.add("%s: no beacon for %s", withHost(v, id), durationText(v.Now.Mono-v.LastContact(v.OSDs[id])))
	}
	c.Detail = d.list()
	return c
}
