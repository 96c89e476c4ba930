package fallback

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Action is what the primary does about an unfound object.
type Action uint8

// The actions.
const (
	Wait Action = iota
	Restore
	Remove
	Ask
)

// String returns the action as "pg query" shows it.
func (a Action) String() string { return [...]string{"wait", "restore", "remove", "ask"}[a] }

// Fallback is a state that can take the place of the needed version.
type Fallback struct {
	Version wire.PGVersion // the copy's version; if Absent, the write that removed or created the object
	Absent  bool           // the object is removed
	Safe    bool           // the state includes every acknowledged write
}

// String describes a fallback for the log.
func (f Fallback) String() string {
	if f.Absent {
		return "nothing"
	}
	return f.Version.String()
}

// Decision is the outcome of a Case.
type Decision struct {
	Action Action
	Reason string
	// Fallbacks lists the states to try, in order. At most the first is safe. The others are copies, newest first, which
	// need an operator.
	Fallbacks   []Fallback
	RejectsCopy bool // a copy is not listed, because the object has been removed since
}

// rule identifies a part of the decision, so that the model can disable it and show that it is needed.
type rule uint16

const (
	ruleWait rule = 1 << iota
	ruleAdopt
	ruleRolledBack
	ruleLog
	ruleAgreement
	ruleOneFault
	ruleNotAlone
	ruleCannotTell
	ruleRemoved
)

func (c *Case) uses(r rule) bool { return c.disabled&r == 0 }

// Decide applies rule 5.17.
func Decide(c *Case) Decision {
	d := Decision{Action: Ask}
	f, ok := c.newestState()
	isSilent := func(t Testimony) bool { return t.Kind == Silent }
	switch {
	case c.uses(ruleWait) && slices.ContainsFunc(c.membersSince(c.Since()), isSilent):
		d.Action, d.Reason = Wait, reasonSilent
	case c.Guessed:
		d.Reason = "the object's record is corrupt, so its version is unknown"
	default:
		d.Reason = c.doubt(f)
	}
	switch {
	case d.Reason != "":
	case !ok:
		d.Reason = "the log no longer shows the previous version, and the members have different ones"
	default:
		d.Action, d.Reason = Restore, "the members show that the version was never acknowledged"
		if isBefore(c.lastWrite().Version, f.Version) {
			d.Reason = "a later write, which was interrupted, includes every acknowledged write"
		}
		f.Safe = true
		if f.Absent {
			d.Action = Remove
		}
		d.Fallbacks = []Fallback{f}
	}
	c.addCopies(&d)
	return d
}

// WithoutOlderVersions is Decide for a clone or an erasure-coded object, which can only be removed. isSilent is set if an
// OSD that may have it has not replied, and mayBeRedundant if it is a clone whose head may have the same content.
func WithoutOlderVersions(isSilent, mayBeRedundant bool) Decision {
	switch {
	case isSilent:
		return Decision{Action: Wait, Reason: reasonSilent}
	case mayBeRedundant:
		const reason = "the clone is removed if no snapshot needs it, or its head has the same content"
		return Decision{Action: Remove, Reason: reason, Fallbacks: []Fallback{{Absent: true}}}
	}
	return Decision{Action: Ask, Reason: "a clone or an erasure-coded object has no older version to revert to"}
}

const reasonSilent = "an OSD that may have the version has not replied"

// newestState returns the state that includes every acknowledged write, unless there is a doubt. It returns false if the
// members disagree about it.
func (c *Case) newestState() (f Fallback, ok bool) {
	for _, t := range c.OSDs {
		if isBefore(f.Version, t.Version) {
			f = t.state()
		}
	}
	last := c.lastWrite().Version
	// An older state may have been rolled back, and snapshots have shown another in its place.
	isLater, isAnyGoodEnough := isBefore(last, f.Version) && c.uses(ruleAdopt), !c.uses(ruleRolledBack) && !f.Version.IsZero()
	if isLater || isAnyGoodEnough {
		return f, true
	}
	if f, ok = c.loggedState(); ok && c.uses(ruleLog) {
		return f, true
	}
	return c.agreedState()
}

// state returns the copy or the tombstone that an OSD has.
func (t Testimony) state() Fallback { return Fallback{Version: t.Version, Absent: t.Kind == Absent} }

// loggedState returns the newest version in the history that some OSD has, or else the state before the creation.
func (c *Case) loggedState() (Fallback, bool) {
	for _, w := range slices.Backward(c.Writes) {
		if slices.ContainsFunc(c.OSDs, func(t Testimony) bool { return t.state() == Fallback{Version: w.Version} }) {
			return Fallback{Version: w.Version}, true
		}
	}
	return Fallback{Version: c.Writes[0].Version, Absent: true}, c.Created
}

// agreedState returns the state of the sound members that took part in the last write, if they all have the same. If
// these are not known, all members that may be among them must agree.
func (c *Case) agreedState() (f Fallback, ok bool) {
	witnesses := c.writers()
	if witnesses == nil {
		witnesses = c.membersSince(c.Since())
	}
	for _, t := range witnesses {
		state := t.state()
		if state.Absent {
			state.Version = c.Writes[0].Version
		}
		switch {
		case t.Faulty:
		case ok && state != f && c.uses(ruleAgreement):
			return Fallback{}, false
		default:
			f, ok = state, true
		}
	}
	return f, ok
}

// doubt returns why a write that a state does not include may have been acknowledged, or a snapshot may have shown
// another state. It returns "" if every interval since has a sound member that can tell what it has.
func (c *Case) doubt(f Fallback) string {
	from, since := c.lastWrite().Version, c.Since()
	if isBefore(from, f.Version) {
		from, since = f.Version, f.Version.Epoch
	}
	faulty := 0
	for _, t := range c.membersSince(since) {
		hasForgotten := t.Kind == Absent && !isBefore(t.Forgotten, from) && c.uses(ruleCannotTell)
		switch {
		case t.Faulty:
			faulty++
		case t.Kind == Silent, t.Kind == Unknown, hasForgotten:
			return "a member cannot tell what became of its copy, so it may have acknowledged the version"
		}
	}
	switch {
	case faulty > 1 && c.uses(ruleOneFault):
		return "several members have faulty disks, so they may have acknowledged the version"
	case c.hasFaultyServedAlone(since) && c.uses(ruleNotAlone):
		return "an OSD with a faulty disk has served alone, so it may have acknowledged the version"
	case from.Epoch < c.Clean:
		return "the version was acknowledged, because the PG has been clean since"
	}
	return ""
}

// hasFaultyServedAlone reports whether a faulty OSD was the only member in or after an epoch. Compaction keeps such
// intervals (4.6).
func (c *Case) hasFaultyServedAlone(since osdmap.Epoch) bool {
	return slices.ContainsFunc(c.Intervals, func(iv Interval) bool {
		return iv.Last >= since && len(iv.Members) == 1 && c.OSDs[iv.Members[0]].Faulty
	})
}

// addCopies adds the copies that an operator may revert to.
func (c *Case) addCopies(d *Decision) {
	safe := len(d.Fallbacks)
	for _, t := range c.OSDs {
		switch {
		case t.Kind != Has, slices.ContainsFunc(d.Fallbacks, func(f Fallback) bool { return f.Version == t.Version }):
		case c.predatesRemoval(t.Version) && c.uses(ruleRemoved):
			d.RejectsCopy = true
		default:
			d.Fallbacks = append(d.Fallbacks, t.state())
		}
	}
	slices.SortFunc(d.Fallbacks[safe:], func(a, b Fallback) int { return b.Version.Compare(a.Version) })
}

// predatesRemoval reports whether the object has been removed since it had version v.
func (c *Case) predatesRemoval(v wire.PGVersion) bool {
	last, writers := c.lastWrite().Version, c.writers()
	hasIt := func(t Testimony) bool { return t.state() == Fallback{Version: v} }
	if c.shows(v) || isBefore(last, v) || slices.ContainsFunc(writers, hasIt) {
		return false
	}
	hadNone := func(t Testimony) bool { return t.Kind == Absent && !t.Faulty && isBefore(t.Forgotten, last) }
	predatesCreation := c.Created && isBefore(v, c.Writes[0].Version)
	return predatesCreation || slices.ContainsFunc(writers, hadNone) ||
		slices.ContainsFunc(c.OSDs, func(t Testimony) bool { return t.ShowsRemovalOf(v) })
}

// Survivor decides about an object that a repair finds only on other OSDs, and that has no log entry (8.5). It returns
// the newest copy, or false if there is none or the object has been removed since. The copy is not Safe if an OSD has
// dropped a tombstone that may be the object's.
func Survivor(osds []Testimony) (f Fallback, ok bool) {
	for _, t := range osds {
		if t.Kind == Has && isBefore(f.Version, t.Version) {
			f.Version = t.Version
		}
	}
	f.Safe = !slices.ContainsFunc(osds, func(t Testimony) bool { return isBefore(f.Version, t.Forgotten) })
	isRemoved := slices.ContainsFunc(osds, func(t Testimony) bool { return t.ShowsRemovalOf(f.Version) })
	return f, !f.Version.IsZero() && !isRemoved
}
