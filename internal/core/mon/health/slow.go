package health

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// slowOp is a slow operation, as its OSD reported it.
type slowOp struct {
	*wire.SlowOp
	osd osdmap.OSDID
	age time.Duration
}

// maxSlowOps is the maximum number of operations listed per OSD.
const maxSlowOps = 3

// checkSlowOps finds slow operations. Object names are included only for pools that mayName accepts.
func checkSlowOps(v *softstate.View, mayName func(pool string) bool) *check {
	var ids []osdmap.OSDID // OSDs with slow operations
	var named []slowOp
	total := 0
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if !s.Up || s.Beacon.SlowOps == 0 {
			continue
		}
		ids = append(ids, id)
		total += int(s.Beacon.SlowOps)
		for i := range s.Beacon.Slowest[:min(len(s.Beacon.Slowest), maxSlowOps)] {
			op := &s.Beacon.Slowest[i]
			named = append(named, slowOp{op, id, op.For.Duration() + v.Now.Mono - s.BeaconAt})
		}
	}
	if total == 0 {
		return nil
	}
	c := &check{Code: "SLOW_OPS", Severity: status.Warn, Why: "clients are waiting for these operations"}
	if len(named) == 0 { // the beacons have only a count
		c.Summary = fmt.Sprintf("%s on %s", units.CountText(total, "slow operation"), status.OSDNames(ids))
		c.Next = []advice{run("zeph osd stats %d", int32(ids[0])), say("check the disks and the load on the hosts of these OSDs")}
		return c
	}
	slices.SortStableFunc(named, func(a, b slowOp) int { return cmp.Compare(b.age, a.age) })
	var d details
	for i := range named {
		if d.next() {
			d.lines = append(d.lines, slowText(v, &named[i], mayName))
		}
	}
	d.all = total // include the operations that were counted but not listed
	c.Detail = d.list()
	c.Summary = fmt.Sprintf("%d operations are slow; the oldest is on %s", total, c.Detail[0])
	which := "most of them"
	if total == 1 {
		c.Summary, c.Detail, which = c.Detail[0], nil, "this one"
	}
	c.Next = []advice{
		run("zeph osd ops %d", int32(named[0].osd)),
		say("check %s, which is holding up %s: its disk, its network and the load on its host", withHost(v, mostAwaited(named)), which),
	}
	return c
}

// slowText describes a slow operation, such as "osd.3: write demo/cat.jpg has waited 12 s for osd.5 to store it".
func slowText(v *softstate.View, op *slowOp, mayName func(pool string) bool) string {
	pool, _ := v.Map.Pool(op.PG.Pool) // the name is empty if the pool was just removed
	on := "in pool " + pool.Name
	if op.Object != "" && mayName(pool.Name) {
		on = pool.Name + "/" + printable(op.Object)
	}
	return fmt.Sprintf("%v: %v %s has waited %s %s", op.osd, op.Type, on, durationText(op.age), printable(op.Waits))
}

// printable returns untrusted text, quoted as a Go string if it contains characters that could control a terminal.
func printable(s string) string {
	if quoted := strconv.Quote(s); quoted != `"`+s+`"` {
		return quoted
	}
	return s
}

// mostAwaited returns the OSD that the most operations are waiting for. An operation that is not waiting for another
// OSD is attributed to the OSD that is executing it.
func mostAwaited(ops []slowOp) osdmap.OSDID {
	waiting, most := make(map[osdmap.OSDID]int), ops[0].osd
	for i := range ops {
		ids := ops[i].OSDs
		if len(ids) == 0 {
			ids = []osdmap.OSDID{ops[i].osd}
		}
		for _, id := range ids {
			if waiting[id]++; waiting[id] > waiting[most] {
				most = id
			}
		}
	}
	return most
}
