package mon

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The monitors keep two times (protocol 14.20). The date is the time of day, as most of their clocks have it. The
// state's time orders entries and maps, and never decreases. They are equal until the date goes back, for example
// because a clock that was ahead is corrected. The state's time then runs on ahead of the date, and the leader records
// its lead, so that the times in the state can still be shown as dates:
//
//	date           2030  2040  2030  2031
//	state's time   2030  2040  2040  2041
//	lead              0     0    10    10
//
// The leads are stored as an ordinary setting.

const (
	leadsKey  = "leads" // a key of historyTarget
	keptLeads = 32

	// longestGap is how far the date may advance between two entries before the lead is reduced instead. Otherwise
	// every excursion of a clock would add to the state's time.
	longestGap = osdmap.UnixMilli(30 * 24 * time.Hour / time.Millisecond)
)

// lead says how far the state's time is ahead of the date, from a value of the state's time onward.
type lead struct {
	From osdmap.UnixMilli `json:"from"`
	By   osdmap.UnixMilli `json:"by"`
}

// leads is sorted by From.
type leads []lead

// leads returns the recorded leads, of which most clusters have none.
func (s *State) leads() leads {
	text := s.setFor(leadsKey, historyTarget)
	if text == "" {
		return nil
	}
	var all leads
	if json.Unmarshal([]byte(text), &all) != nil {
		return nil
	}
	return all
}

// at returns the lead at a value of the state's time.
func (all leads) at(t osdmap.UnixMilli) osdmap.UnixMilli {
	for _, l := range slices.Backward(all) {
		if l.From <= t {
			return l.By
		}
	}
	return 0
}

// dateOf converts a value of the state's time to a date.
func (all leads) dateOf(t osdmap.UnixMilli) osdmap.UnixMilli { return t - all.at(t) }

// dated returns a cluster log line with its date. A line in the hash chain has its date already.
func (all leads) dated(line wire.LogLine) wire.LogLine {
	if len(line.Head) == 0 {
		line.Time = all.dateOf(line.Time)
	}
	return line
}

// with returns the setting that adds a lead.
func (all leads) with(l lead) configEdit {
	next := slices.DeleteFunc(slices.Clone(all), func(old lead) bool { return old.From >= l.From })
	next = append(next, l)
	return configEdit{Who: historyTarget, Name: leadsKey, Value: string(jsonOf(next[max(0, len(next)-keptLeads):]))}
}

// stamp holds the times of the next entry.
type stamp struct {
	time    osdmap.UnixMilli // the state's time
	date    osdmap.UnixMilli
	mapTime osdmap.UnixMilli // creation time of the entry's map, if it has one

	wentBack osdmap.UnixMilli // how far the date has gone back since the last entry; 0 if within the tolerance
	edits    []configEdit     // the new lead, if it changes
}

// stampAt returns the times of an entry that is made at the given date. If the date has gone back by no more than the
// tolerance, the times stall until it has caught up.
func (s *State) stampAt(now, tolerance osdmap.UnixMilli) stamp {
	all := s.leads()
	by := all.at(s.time)
	gap := now + by - s.time
	next := stamp{time: max(s.time, now+by)}
	if gap < -tolerance {
		next.wentBack = -gap
	}
	hasCaughtUp := by > 0 && now+farBehind >= s.time
	hasLeaptAhead := by > 0 && gap > longestGap
	switch {
	case hasCaughtUp:
		next.time, by = max(s.time+1, now), 0
		next.edits = []configEdit{all.with(lead{next.time, by})}
	case next.wentBack > 0, hasLeaptAhead:
		next.time = s.nextModified(now, epochSpread)
		by = next.time - now
		next.edits = []configEdit{all.with(lead{next.time, by})}
	}
	next.date, next.mapTime = next.time-by, max(next.time, s.nextModified(now+by, epochSpread))
	return next
}

// redate reduces the lead in a recovery, by the time for which the monitors have been stopped.
func (s *State) redate(now osdmap.UnixMilli) {
	if all := s.leads(); all.at(s.time) > 0 && all.dateOf(s.time) < now {
		s.config = s.editConfig([]configEdit{all.with(lead{s.time, s.time - now})})
	}
}

// date returns the time of day, as most monitors have it.
func (l *leader) date() osdmap.UnixMilli {
	c := l.c
	var inherited osdmap.UnixMilli
	if c.dateOffset != 0 {
		inherited = c.dateOffset + monoMillis(c.now.Mono)
	}
	median := l.soft.MedianClock(c.now, inherited, l.lastDate())
	if off := median - c.now.Wall; max(off, -off) <= c.clockTolerance() {
		return c.now.Wall // the only clock that is read without a delay
	}
	return median
}

// noteDate keeps the leader's date, in case this monitor is elected next.
func (c *Core) noteDate(date osdmap.UnixMilli) {
	c.dateOffset = 0
	if date != 0 {
		c.dateOffset = date - monoMillis(c.now.Mono)
	}
}

// lastDate returns the date of the last entry.
func (l *leader) lastDate() osdmap.UnixMilli {
	if st := l.c.st; l.dated != st {
		l.dated, l.datedAt = st, st.leads().dateOf(st.time)
	}
	return l.datedAt
}

func monoMillis(d time.Duration) osdmap.UnixMilli { return osdmap.UnixMilli(d.Milliseconds()) }

// clockTolerance returns how far the monitors' clocks may differ, or go back, without being corrected for.
func (c *Core) clockTolerance() osdmap.UnixMilli {
	return max(farBehind, monoMillis(c.cfg.ClockTolerance))
}

// newDraft returns an empty draft for the current date. If that has gone back, the draft's entry will say so.
func (l *leader) newDraft() *draft {
	d := newDraft(l.c.st, l.date(), l.c.clockTolerance())
	if d.wentBack > 0 {
		text := fmt.Sprintf("the monitors' time went back by %s, because a clock was wrong or is wrong now",
			units.SecondsText(int64(d.wentBack/1000)))
		d.preface = []wire.LogLine{{Level: "warn", Who: l.c.entity.String(), Channel: "cluster", Text: text}}
	}
	return d
}

// watchDate proposes an entry as soon as the date has gone back, because timed mutes depend on that entry.
func (l *leader) watchDate() {
	if l.date()+l.c.clockTolerance() < l.lastDate() {
		l.enqueue(dateCorrection{}, urgent)
	}
}

// dateCorrection is an intent (a queued state change) that makes an entry even if nothing but the date has changed.
type dateCorrection struct{}

func (dateCorrection) absorb(_ *leader, other intent) bool { return other == dateCorrection{} }
func (dateCorrection) cancel(*leader, *wire.Error)         {}

func (dateCorrection) plan(_ *leader, d *draft) verdict {
	if d.wentBack == 0 {
		return done
	}
	d.lines, d.preface = slices.Concat(d.preface, d.lines), nil
	return planned
}
