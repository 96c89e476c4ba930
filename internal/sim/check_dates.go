package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/mon"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

const (
	wrongDate    = "the monitors keep a wrong date (H230)"
	endlessMute  = "a timed mute does not expire (H230)"
	wrongScrub   = "a scrub keeps a wrong date (H231)"
	wrongWarning = "health blames a clock that is right (H232)"

	lastMute = "POOL_NEAR_FULL" // the check that is muted once the clocks are right

	// scrubRecovery is how long a PG may take to notice that its scrubs are overdue, and to scrub.
	scrubRecovery = 4 * time.Minute
)

// checkDates checks that the dates and schedules recover after clocks have leapt, now that all clocks are right.
func (ck *finalChecker) checkDates() {
	if !ck.c.hasLeapt {
		return
	}
	ck.checkLogDate()
	ck.awaitNone(endlessMute, 10*time.Second+leapMute, ck.timedMute)
	ck.awaitNone(wrongScrub, scrubRecovery, ck.misdatedScrub)
	ck.awaitNone(wrongWarning, 10*time.Second, ck.clockWarning)
}

// awaitNone reports a violation if a problem is still there after the given time. find returns "" if there is none.
func (ck *finalChecker) awaitNone(what string, limit time.Duration, find func() string) {
	const every = time.Second // queries are too slow to run at each event
	for end := ck.c.w.now + limit; find() != "" && ck.c.w.now < end; {
		ck.c.w.Run(ck.c.w.now + every)
	}
	if text := find(); text != "" {
		ck.violation(what, fmt.Sprintf("%v after the clocks were corrected, %s", limit, text))
	}
}

// checkLogDate runs a command, and checks the date of its line in the cluster log.
func (ck *finalChecker) checkLogDate() {
	for range 5 {
		ck.operator.runCommand("health mute", "code", lastMute, "duration", leapMute.String(), "sticky", "true")
		if ck.operator.setback == "" {
			break
		}
	}
	ck.awaitNone(wrongDate, time.Second, func() string {
		log, err := lookAtLeader[*status.LogLines](ck.c, "log", wire.Setting{Name: "last", Value: "1"})
		switch {
		case err != nil:
			return err.Error()
		case !ck.c.w.isCurrent(log.Lines[0].TimeMS):
			return fmt.Sprintf("the line %q is dated %s", log.Lines[0].Text, log.Lines[0].TimeMS.Timestamp())
		}
		return ""
	})
}

func (ck *finalChecker) timedMute() string {
	health, err := lookAtLeader[status.Health](ck.c, "health")
	if err != nil {
		return err.Error()
	}
	for _, m := range health.Mutes {
		isFarOff := m.UntilMS != 0 && !ck.c.w.isCurrent(m.UntilMS)
		if isFarOff || m.Code == lastMute {
			return fmt.Sprintf("%s is muted until %s", m.Code, m.UntilMS.Timestamp())
		}
	}
	return ""
}

func (ck *finalChecker) misdatedScrub() string {
	for _, id := range ck.c.allPGs() {
		if !ck.c.isCleanPG(id) {
			continue
		}
		stat := ck.c.osdCore(ck.c.mapping(id).ActingPrimary).PG(id).Stat()
		for _, date := range []uint64{cmp.Or(stat.Scrubbed, stat.Born), cmp.Or(stat.DeepScrub, stat.Born)} {
			if date != 0 && !ck.c.w.isCurrent(osdmap.UnixMilli(date)) {
				return fmt.Sprintf("pg %s counts from %s", ck.c.pgName(id), osdmap.UnixMilli(date).Timestamp())
			}
		}
	}
	return ""
}

func (ck *finalChecker) clockWarning() string {
	health, err := lookAtLeader[status.Health](ck.c, "health")
	if err != nil {
		return err.Error()
	}
	var codes []string
	if ck.c.w.wallClocksAgree() {
		codes = []string{"MON_CLOCK_SKEW", "OSD_CLOCK_SKEW"}
	}
	if ck.c.allClean() {
		codes = append(codes, "PG_NOT_DEEP_SCRUBBED", "PG_NOT_SCRUBBED")
	}
	for _, c := range health.Checks {
		if slices.Contains(codes, c.Code) {
			return c.Code + ": " + c.Summary
		}
	}
	return ""
}

// lookAtLeader runs a query on the leading monitor without affecting the run.
func lookAtLeader[T any](c *Cluster, name string, args ...wire.Setting) (result T, err error) {
	leader := c.log.servingLeader()
	if leader == nil {
		return result, fmt.Errorf("%s: no monitor leads", name)
	}
	reply, err := leader.Core().(*mon.Core).Look(name, args...)
	if err != nil {
		return result, err
	}
	return reply.(T), nil
}
