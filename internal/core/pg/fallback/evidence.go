package fallback

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Kind is what an OSD says about an object.
type Kind uint8

// The kinds of testimony.
const (
	Silent  Kind = iota // the OSD has not replied, and is not marked lost
	Unknown             // it cannot tell: its copy is corrupt, it is marked lost, or its release does not say
	Has                 // it has a copy
	Absent              // it has no copy
)

// Testimony is what one OSD has instead of the needed version.
type Testimony struct {
	Kind    Kind
	Version wire.PGVersion // Has: the copy's version. Absent: its tombstone, or zero.
	Faulty  bool           // its disk is known to have lost or corrupted data

	Forgotten wire.PGVersion // Absent: it may have dropped tombstones up to this version
	Whole     wire.PGVersion // Absent: it had every object at this version
}

// ShowsRemovalOf reports whether an OSD has removed the object since version v. Recovery and backfill keep an outdated
// copy, so a sound OSD that has had every object since then and has no copy now has removed it.
func (t Testimony) ShowsRemovalOf(v wire.PGVersion) bool {
	hadCopy := !t.Faulty && !isBefore(t.Whole, v)
	hasRecord := hadCopy || isBefore(v, t.Version)
	return t.Kind == Absent && hasRecord
}

// Interval is an interval in which the PG may have served clients.
type Interval struct {
	First, Last osdmap.Epoch
	Members     []int // indexes into Case.OSDs
}

// Write is a version that an object has had.
type Write struct {
	Version wire.PGVersion
	Revert  bool // it may be an earlier fallback, which starts although members are missing the object
}

// History is what the log shows of an object since it was last created.
type History struct {
	Writes  []Write // oldest first; the last is the needed version
	Created bool    // the first write created the object
	Guessed bool    // the object's record is corrupt, so the needed version is made up
}

// Case is the evidence about one object.
type Case struct {
	History
	OSDs      []Testimony  // every member of Intervals, and any other OSD with a replica
	Intervals []Interval   // since the PG was last clean, including the current one; may be compacted (4.6)
	Clean     osdmap.Epoch // the PG has been clean since every write before this epoch

	disabled rule // set only by the model
}

// lastWrite returns the newest write of a client. If the log shows only reverts, it returns the oldest of them.
func (h *History) lastWrite() Write {
	at := len(h.Writes) - 1
	for at > 0 && h.Writes[at].Revert {
		at--
	}
	return h.Writes[at]
}

// Since returns the epoch from which on the PG's members have to testify.
func (h *History) Since() osdmap.Epoch {
	if w := h.lastWrite(); !w.Revert {
		return w.Version.Epoch
	}
	return 0
}

// shows reports whether the object is known to have had version v.
func (h *History) shows(v wire.PGVersion) bool {
	return slices.ContainsFunc(h.Writes, func(w Write) bool { return w.Version == v })
}

// membersSince returns the testimony of the OSDs that have been members in or after an epoch.
func (c *Case) membersSince(e osdmap.Epoch) (members []Testimony) {
	for osd, t := range c.OSDs {
		hasServed := func(iv Interval) bool { return iv.Last >= e && slices.Contains(iv.Members, osd) }
		if slices.ContainsFunc(c.Intervals, hasServed) {
			members = append(members, t)
		}
	}
	return members
}

// writers returns the testimony of the members that had the object's previous state when the last write started (7.6).
// It returns nil if they are not known.
func (c *Case) writers() (members []Testimony) {
	e := c.Since()
	for _, iv := range c.Intervals {
		if iv.First <= e && e <= iv.Last {
			for _, osd := range iv.Members {
				members = append(members, c.OSDs[osd])
			}
		}
	}
	return members
}

func isBefore(a, b wire.PGVersion) bool { return a.Compare(b) < 0 }
