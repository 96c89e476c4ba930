package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// A disk counts as slow if its commit latency is at least slowCommit and at least slowTimes times the median of the
// other disks.
const (
	slowCommit = 100 * time.Millisecond
	slowTimes  = 4
)

// checkSlowDisks finds OSDs whose disk is much slower than the others. Every write waits for its slowest replica, so
// one such disk slows down the whole cluster.
func checkSlowDisks(v *softstate.View) *check {
	commits := map[osdmap.OSDID]time.Duration{}
	for _, id := range v.SortedOSDs() {
		if d := v.CommitOf(id); d > 0 {
			commits[id] = d
		}
	}
	c := &check{
		Code: "OSD_SLOW_COMMIT", Severity: status.Warn,
		Why: "a write is acknowledged only when every replica is on disk, so this disk delays every write that involves it",
	}
	sorted := slices.Sorted(maps.Values(commits))
	var slow []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		others := medianOfOthers(sorted, commits[id])
		if commits[id] < slowCommit || others == 0 || commits[id] < slowTimes*others {
			continue
		}
		slow = append(slow, id)
		d.add("%s takes %s ms per commit; the median of the other OSDs is %s ms", withHost(v, id), millis(commits[id]), millis(others))
	}
	if len(slow) == 0 {
		return nil
	}
	c.Summary, c.Detail = aboutOSDs(slow, "has a slow disk", "have slow disks"), d.list()
	first := int32(slow[0])
	c.Next = []advice{
		run("zeph osd stats %d", first),
		say("to end the delays at once, stop osd.%d, if its PGs can do without it", first).
			run("zeph osd ok-to-stop %d", first),
		say("check the disk of osd.%d: its health (smartctl -a DEVICE), and what else is using it", first),
		say("marking a running OSD out helps only after its data has moved").
			run("zeph osd out %d", first),
		say("or speed up reads only, by making other OSDs primary for its PGs").
			run("zeph osd primary-affinity %d 0", first),
	}
	return c
}

// checkCorruptReads finds OSDs that have read corrupt data since they started.
func checkCorruptReads(v *softstate.View, pgs []pgWithState) *check {
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		if n := v.OSDs[id].Beacon.Damaged; n > 0 && v.OSDs[id].Up {
			ids = append(ids, id)
			d.add("%s: %s since it started", withHost(v, id), units.CountText(int(n), "corrupt read"))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	first := int32(ids[0])
	return &check{
		Code: "OSD_TOO_MANY_REPAIRS", Severity: status.Warn,
		Summary: aboutOSDs(ids, "has read corrupt data", "have read corrupt data"), Detail: d.list(),
		Why: "data from the disk failed its checksum, " + afterCorruptReads(v, pgs, ids) +
			"; a disk, cable or memory is failing",
		Next: []advice{
			run("zeph osd stats %d", first),
			say("check the disk's error counters on the host of osd.%d: smartctl -a DEVICE", first).about(ids),
			say("if the disk is failing, drain and then replace it").run("zeph osd drain %d", first),
			say("the warning clears when osd.%d restarts", first),
		},
	}
}

// medianOfOthers returns the median of a sorted list after removing one occurrence of own, or 0 if nothing is left.
func medianOfOthers(sorted []time.Duration, own time.Duration) time.Duration {
	if len(sorted) < 2 {
		return 0
	}
	middle := (len(sorted) - 2) / 2
	if own <= sorted[middle] {
		middle++
	}
	return sorted[middle]
}

// millis formats a duration in milliseconds, with one decimal below 10 ms.
func millis(d time.Duration) string {
	if d < 10*time.Millisecond {
		return fmt.Sprintf("%d.%d", d/time.Millisecond, d%time.Millisecond/(100*time.Microsecond))
	}
	return fmt.Sprint(d.Milliseconds())
}
