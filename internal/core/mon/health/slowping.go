package health

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// roundTrip is what one OSD has recently measured to another.
type roundTrip struct {
	from, to   osdmap.OSDID
	mean, last time.Duration
}

// checkSlowPings finds OSDs whose pings are slow, compared with the grace period or with a pool's read lease.
func checkSlowPings(v *softstate.View) *check {
	limit := v.SlowPingLimit()
	if limit == 0 {
		return nil
	}
	trips := roundTripsFrom(v, min(limit, leaseLimit(osdmap.MinReadLeaseMS)))
	pools, breaksLease := brokenLeases(v, trips)
	trips = slices.DeleteFunc(trips, func(t roundTrip) bool { return t.mean < limit && !breaksLease[t] })
	if len(trips) == 0 {
		return nil
	}
	var longest, latest time.Duration
	var d details
	for _, t := range trips {
		longest, latest = max(longest, t.mean), max(latest, t.last)
		d.add("round trip from %v to %v: %d ms on average, most recently %d ms",
			t.from, t.to, t.mean.Milliseconds(), t.last.Milliseconds())
	}
	c := &check{
		Code: "OSD_SLOW_PING_TIME_BACK", Severity: status.Warn, Detail: d.list(),
		Summary: fmt.Sprintf("pings between OSDs take up to %d ms", longest.Milliseconds()),
		Why:     "every operation that involves both OSDs takes at least this long; if pings get much slower, OSDs are marked down",
		Next: []advice{
			run("zeph heartbeat matrix"),
			say("check the load on these machines: pings queue behind other work"),
			say("check the network between them"),
		},
	}
	suspects := commonEnds(trips)
	c.SlowPings = &status.SlowPings{OSDs: suspects, BlocksReads: len(pools) > 0}
	if len(suspects) == 0 {
		c.SlowPings.OSDs = slowToMostPeers(v, trips)
	}
	if len(suspects) == 1 {
		c.Summary += ", to and from " + withHost(v, suspects[0])
	}
	if len(pools) == 0 {
		return c
	}
	c.Summary += ", which blocks reads"
	c.Why = "a primary serves reads only while its replicas renew its lease, and these round trips take too long for that"
	c.Next = append(c.Next, leaseAdvice(v, pools, max(longest, latest))...)
	if len(suspects) == 1 {
		c.Next = append(c.Next, say("or, if other OSDs can take its data").run("zeph osd out %d", int32(suspects[0])))
	}
	return c
}

// roundTripsFrom returns the round trips between OSDs that are up whose mean is at least the given time.
func roundTripsFrom(v *softstate.View, least time.Duration) (trips []roundTrip) {
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		for i := range s.Heartbeats {
			h := &s.Heartbeats[i]
			t := roundTrip{id, h.OSD, time.Duration(h.RTT) * time.Microsecond, time.Duration(h.Last) * time.Microsecond}
			isRecent := v.Now.Mono-h.ReportedAt <= 2*softstate.ContactLifetime
			if t.mean >= least && isRecent && s.Up && v.IsUp(h.OSD, h.GID) {
				trips = append(trips, t)
			}
		}
	}
	return trips
}

// leaseLimit returns the round-trip time from which a lease lapses between renewals. A lease runs from when it was
// requested, and the next request follows a quarter of its length later (protocol 6.7).
func leaseLimit(leaseMS uint32) time.Duration {
	return time.Duration(leaseMS) * time.Millisecond * 3 / 4
}

// brokenLeases returns the pools in which a primary cannot renew its lease in time, and the round trips that cause it.
func brokenLeases(v *softstate.View, trips []roundTrip) (pools []string, causes map[roundTrip]bool) {
	causes = make(map[roundTrip]bool)
	for pool := range v.Map.Pools() {
		tooSlow := make(map[[2]osdmap.OSDID]roundTrip)
		for _, t := range trips {
			if min(t.mean, t.last) >= leaseLimit(pool.LeaseMS()) {
				tooSlow[[2]osdmap.OSDID{t.from, t.to}] = t
			}
		}
		if len(tooSlow) == 0 {
			continue
		}
		for seed := range pool.PGNum {
			mapping, _ := v.Mappings.Table.PG(osdmap.PGID{Pool: pool.ID, Seed: seed})
			for _, member := range mapping.Acting {
				if t, ok := tooSlow[[2]osdmap.OSDID{mapping.ActingPrimary, member}]; ok {
					causes[t] = true
					pools = append(pools, pool.Name)
				}
			}
		}
	}
	return slices.Compact(pools), causes
}

// commonEnds returns the OSDs that take part in all of the round trips, of which there must be at least one.
func commonEnds(trips []roundTrip) []osdmap.OSDID {
	ends := []osdmap.OSDID{trips[0].from, trips[0].to}
	for _, t := range trips {
		ends = slices.DeleteFunc(ends, func(id osdmap.OSDID) bool { return id != t.from && id != t.to })
	}
	return ends
}

// slowToMostPeers returns the OSDs whose round trips to most of their peers are among the given ones, as happens on a
// host with a slow link.
func slowToMostPeers(v *softstate.View, trips []roundTrip) (ids []osdmap.OSDID) {
	slow := make(map[osdmap.OSDID]int)
	for _, t := range trips {
		slow[t.from]++
	}
	for _, id := range v.SortedOSDs() {
		if 2*slow[id] > len(v.OSDs[id].Heartbeats) {
			ids = append(ids, id)
		}
	}
	return ids
}

// leaseAdvice returns the commands that give the pools a lease of two round trips.
func leaseAdvice(v *softstate.View, pools []string, trip time.Duration) (next []advice) {
	lease := (2 * trip).Round(200 * time.Millisecond)
	if grace := lease * 5 / 2; grace > v.Settings.Grace { // the monitors would reject the lease
		next = append(next, say("to allow a longer lease, at the cost of slower failover").
			run("zeph config set osd osd_heartbeat_grace %v", grace))
	}
	for _, name := range pools[:min(len(pools), maxDetails)] {
		next = append(next, say("to serve reads at this latency").
			run("zeph pool set %s read_lease_interval %v", shellWord(name), lease))
	}
	return next
}
