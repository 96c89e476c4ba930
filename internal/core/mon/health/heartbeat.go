package health

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// checkHeartbeat finds OSDs that get no heartbeat replies from peers that are up.
func checkHeartbeat(v *softstate.View) *check {
	list := v.LostHeartbeats()
	if len(list) == 0 {
		return nil
	}
	c := &check{
		Code: "OSD_HEARTBEAT", Severity: status.Warn,
		Why: "an unresponsive OSD delays operations in its PGs; it is marked down once enough failure domains report it",
		Next: []advice{
			run("zeph heartbeat matrix"),
			say("if several OSDs cannot reach the same one, check its log and disk"),
			say("otherwise check the network between the hosts: %s", fullPackets),
		},
	}
	if fix := peersAdvice(v, advice{}); fix.text != "" {
		c.Next = []advice{c.Next[0], fix, c.Next[1]}
	}
	var ids []osdmap.OSDID
	for _, d := range list { // sorted by OSD
		if len(ids) == 0 || ids[len(ids)-1] != d.OSD {
			ids = append(ids, d.OSD)
		}
	}
	var d details
	for _, text := range describeLost(v, list) {
		d.add("%s", text)
	}
	c.Summary, c.Detail = aboutOSDs(ids, "cannot reach another OSD that is up", "cannot reach other OSDs that are up"), d.list()
	// While the monitors can still mark an OSD down, a single reporter may itself be the cause.
	if silent := unresponsivePeers(list, ids); len(silent) > 0 && (len(ids) > 1 || v.Map.Has(osdmap.FlagNoDown)) {
		c.Summary = aboutOSDs(silent, "is marked up, but other OSDs cannot reach it", "are marked up, but other OSDs cannot reach them")
	}
	if v.Map.Has(osdmap.FlagNoDown) {
		c.Why = "an unresponsive OSD blocks operations in its PGs, and the flag nodown keeps it from being marked down"
		c.Next = slices.Insert(c.Next, 1, say("to let the PGs continue without it").run("zeph flag unset nodown"))
	}
	return c
}

// unresponsivePeers returns the OSDs that the reporters cannot reach. It returns nil if one of those is a reporter itself,
// because then nothing shows which side is at fault.
func unresponsivePeers(list []softstate.LostHeartbeat, sortedReporters []osdmap.OSDID) (peers []osdmap.OSDID) {
	for _, d := range list {
		if _, reports := slices.BinarySearch(sortedReporters, d.Peer); reports {
			return nil
		}
		peers = append(peers, d.Peer)
	}
	slices.Sort(peers)
	return slices.Compact(peers)
}

// fullPackets is advice for finding a link that drops full-size packets. Such a link breaks heartbeats, because OSDs
// and monitors pad their pings to full size.
const fullPackets = "do full-size packets get through (ping -M do -s 1472 HOST)? Is a firewall blocking a port?"

// describeLost returns human-readable descriptions of lost heartbeats. Even a one-way partition is soon reported by
// both OSDs, because a ping and its reply travel in opposite directions. So if only one OSD reports a loss, its peer is
// hung or refusing connections.
func describeLost(v *softstate.View, list []softstate.LostHeartbeat) []string {
	var words []string
	now := v.Now.Mono
	for _, d := range list {
		how := fmt.Sprintf("%v for %s", d.Reason, units.TenthsText(now-d.Since))
		if d.Reason == wire.Blocked {
			at := addr(v, d.Peer, "cluster."+d.Class.String())
			words = append(words, fmt.Sprintf("no traffic from %v reaches %v on its %v port, at %s, for %s", d.OSD, d.Peer, d.Class, at, units.TenthsText(now-d.Since)))
			continue
		}
		i := slices.IndexFunc(list, func(o softstate.LostHeartbeat) bool {
			return o.OSD == d.Peer && o.Peer == d.OSD && o.Reason != wire.Blocked
		})
		switch {
		// both OSDs report the loss: skip this one, so that the pair is described only once
		case i >= 0 && d.OSD > d.Peer:
		case i >= 0 && list[i].Reason == d.Reason:
			words = append(words, fmt.Sprintf("%v and %v cannot reach each other: %s", d.OSD, d.Peer, how))
		case i >= 0:
			words = append(words, fmt.Sprintf("%v and %v cannot reach each other: %s, and %v for %s", d.OSD, d.Peer, how, list[i].Reason, units.TenthsText(now-list[i].Since)))
		case receivedSince(v, d.Peer, d.OSD, d.Since):
			words = append(words, fmt.Sprintf("%v can reach %v, but %v cannot reach %v: %s", d.Peer, d.OSD, d.OSD, d.Peer, how))
		default:
			words = append(words, fmt.Sprintf("%v cannot reach %v: %s%s", d.OSD, d.Peer, how, noContactText(v, d.Peer)))
		}
	}
	return words
}

// receivedSince reports whether OSD id has received a ping reply from the other OSD since the given time.
func receivedSince(v *softstate.View, id, other osdmap.OSDID, since time.Duration) bool {
	s := v.OSDs[id]
	if s == nil {
		return false
	}
	i, ok := s.FindHeartbeat(other)
	return ok && v.IsUp(other, s.Heartbeats[i].GID) && v.Now.Mono-s.Heartbeats[i].AgeAt(v.Now.Mono) > since+time.Second
}

// noContactText returns a message suffix if the leader has also lost contact with the OSD, and "" otherwise.
func noContactText(v *softstate.View, id osdmap.OSDID) string {
	s := v.OSDs[id]
	if s == nil || !v.Now.After(v.LastContact(s)+softstate.ContactLifetime) {
		return ""
	}
	return fmt.Sprintf(", and the leader has not heard from it for %s", units.TenthsText(v.Now.Mono-v.LastContact(s)))
}

// HeartbeatWords returns a human-readable description of each heartbeat problem between daemons. The result is never
// nil.
func HeartbeatWords(v *softstate.View) []string {
	words := append([]string{}, describeLost(v, v.LostHeartbeats())...)
	for _, c := range []*check{checkSlowPings(v), checkMonNetsplit(v)} {
		if c != nil {
			words = append(words, c.Detail...)
		}
	}
	return words
}
