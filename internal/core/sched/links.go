package sched

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Links tracks which connections to other OSDs are backed up on a slow link. The zero value is ready to use, and a nil
// *Links has no backlogs.
type Links struct {
	to    map[connection]backlog
	until time.Duration // when the last backlog ends
}

type connection struct {
	osd   osdmap.OSDID
	class wire.Class
}

type backlog struct {
	until   time.Duration
	resetAt time.Duration // messages from before this time may have been lost
}

// longestBacklog limits how long a backlog can hide that a message was dropped.
const longestBacklog = 5 * time.Minute

// NoteBacklog records a core.Backlog.
func (l *Links) NoteBacklog(osd osdmap.OSDID, class wire.Class, now time.Duration) {
	if !l.HasBacklog(now) {
		l.to = map[connection]backlog{}
	}
	c := connection{osd, class}
	l.until = now + core.BacklogLasts
	l.to[c] = backlog{l.until, l.to[c].resetAt}
}

// NoteReset records that a session has closed.
func (l *Links) NoteReset(osd osdmap.OSDID, class wire.Class, now time.Duration) {
	if l.HasBacklog(now) {
		l.to[connection{osd, class}] = backlog{resetAt: now}
	}
}

// HasBacklog reports whether any connection is backed up.
func (l *Links) HasBacklog(now time.Duration) bool { return l != nil && l.to != nil && now < l.until }

// MayCarry reports whether a message that was sent at the given time, or its reply, may still be in a backlog.
func (l *Links) MayCarry(osd osdmap.OSDID, class wire.Class, sent, now time.Duration) bool {
	if !l.HasBacklog(now) {
		return false
	}
	b := l.to[connection{osd, class}]
	return now < b.until && sent >= b.resetAt && now-sent < longestBacklog
}
