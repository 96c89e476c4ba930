package mon

import (
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/wire"
)

// SlowDisk is an event that says how long the disk with this monitor's log takes for a commit.
type SlowDisk struct {
	Commit time.Duration // 0 once the disk is no longer slow
}

const (
	// probeDisksEvery is the longest time without a write while a monitor's disk is known to be slow.
	probeDisksEvery = 20 * time.Second
	// stuckCommit is the age from which a commit in progress shows that another monitor's disk is slow. Such a monitor
	// is silent and sends no reports, but it still replies to pings.
	stuckCommit = 5 * time.Second
	// hopelessCommit is the commit time from which a leader rejects what would wait for its disk. Clients give up
	// sooner by default, and the only voter keeps leading, so their requests would pile up for as long as it hangs.
	hopelessCommit = 30 * time.Second
)

// probeSlowDisks makes the monitors write, because an idle cluster would not notice that a slow disk has recovered.
func (l *leader) probeSlowDisks(v *softstate.View) {
	if !l.barrierUnderWay && l.c.now.After(l.lastBarrier+probeDisksEvery) && v.HasSlowMon() {
		l.afterBarrier(asker{}, func() {})
	}
}

// rejectForHungDisk rejects a client's request that needs a disk which is hung, and reports whether it did.
func (l *leader) rejectForHungDisk(a asker, body any) bool {
	if l.c.slowCommit < hopelessCommit {
		return false
	}
	cmd, isCommand := body.(*wire.Command)
	_, isTicket := body.(*wire.TicketAsk)
	needsDisk := isTicket || (isCommand && !l.skipsBarrier(cmd))
	if needsDisk {
		l.c.fail(a, wire.NoQuorum.Errorf("the disk of %v has not finished a commit for %v", l.c.entity, l.c.slowCommit))
	}
	return needsDisk
}

// slowCommits returns the commit times of the slow disks that this monitor knows of without reports, by monitor name.
func (c *Core) slowCommits() map[string]time.Duration {
	var slow map[string]time.Duration
	note := func(name string, commit time.Duration) {
		if slow == nil {
			slow = make(map[string]time.Duration)
		}
		slow[name] = commit
	}
	if c.slowCommit > 0 {
		note(c.cfg.Name, c.slowCommit)
	}
	for _, p := range c.pinged {
		if p.commit > stuckCommit && !c.now.After(p.answeredAt+softstate.ContactLifetime) {
			note(p.name, p.commit)
		}
	}
	return slow
}

// slowDisksText returns a clause for an error that names the slow disks, or "" if this monitor knows of none.
func (c *Core) slowDisksText() string {
	names := slices.Sorted(maps.Keys(c.slowCommits()))
	if len(names) == 0 {
		return ""
	}
	return "; the disk is slow or hung on mon." + strings.Join(names, ", mon.")
}
