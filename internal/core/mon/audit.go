package mon

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// audit collects audit log lines about client activity and rejected requests. The leader drains and proposes them on
// each tick, so auditing never delays a command.
type audit struct {
	refusals  refusals               // rate-limits lines about rejected requests
	uses      map[clientUse]useCount // client activity counted since usesSince
	usesSince time.Duration
	lines     []wire.LogLine // pending cluster log lines
	used      []string       // entities whose last-used time must be updated

	closedUntil time.Duration // see closeAudit; 0 unless the leader is about to change
}

func newAudit(now time.Duration) audit {
	return audit{refusals: make(refusals), uses: make(map[clientUse]useCount), usesSince: now}
}

// note queues a line for the audit log.
func (a *audit) note(line wire.LogLine) { a.lines = append(a.lines, line) }

// noteRefused adds a line for count rejected requests, subject to the rate limit.
func (a *audit) noteRefused(now time.Duration, line wire.LogLine, count uint64) {
	a.lines = append(a.lines, a.refusals.add(now, line, count)...)
}

// noteUsed queues an update of an entity's last-used time, which the auth database tracks with a resolution of one
// hour.
func (a *audit) noteUsed(st *State, now osdmap.UnixMilli, name string) {
	if e := st.auth.entity(name); e != nil && e.lastUse(st.leads()) != hourOf(now) && !slices.Contains(a.used, name) {
		a.used = append(a.used, name)
	}
}

// lastUse returns the date of the entity's last use, to the hour, or 0 if it was never used.
func (e *authEntity) lastUse(all leads) osdmap.UnixMilli { return hourOf(all.dateOf(e.Used)) }

// hourOf truncates t to the hour.
func hourOf(t osdmap.UnixMilli) osdmap.UnixMilli {
	const hour = osdmap.UnixMilli(time.Hour / time.Millisecond)
	return t / hour * hour
}

// take returns and clears everything collected so far. Once an hour, the lines include a summary of client activity.
func (a *audit) take(now time.Duration) (lines []wire.LogLine, used []string) {
	if now >= a.usesSince+time.Hour {
		a.sumUp(now)
	}
	lines, used = append(a.lines, a.refusals.end(now)...), a.used
	a.lines, a.used = nil, nil
	return lines, used
}

// sumUp adds lines that summarize client activity since the last call.
func (a *audit) sumUp(now time.Duration) {
	a.lines, a.usesSince = append(a.lines, a.useLines()...), now
	clear(a.uses)
}

// noteBeacon records the client information in an OSD's beacon: rejected requests and per-pool activity.
func (a *audit) noteBeacon(st *State, now core.Time, b *wire.Beacon) {
	if st.auth == nil {
		return
	}
	for _, r := range b.Refused {
		line := wire.LogLine{Level: "info", Who: cmp.Or(r.Entity, "client.?"), Login: r.Login, Proof: proofOf(r.Entity, r.Login), Channel: "audit", Text: "refused by " + b.OSD.String() + ": " + r.Reason}
		a.noteRefused(now.Mono, line, r.Count)
	}
	for _, u := range b.Use {
		name := fmt.Sprintf("pool %d", u.Pool) // fallback if the pool has since been removed
		if p, ok := st.m.Pool(u.Pool); ok {
			name = p.Name
		}
		key := clientUse{u.Entity, u.Login, name}
		sum := a.uses[key]
		a.uses[key] = useCount{sum.reads + u.Reads, sum.writes + u.Writes}
		a.noteUsed(st, now.Wall, u.Entity)
	}
}

// proofOf returns the method by which a client authenticated to an OSD.
func proofOf(entity, login string) string {
	switch {
	case entity == "":
		return proofNone
	case login != "":
		return proofLogin
	}
	return proofKey
}

// clientUse is the key for activity counts: a client entity, the user or role that logged in as that entity (if any),
// and a pool.
type clientUse struct{ entity, login, pool string }

type useCount struct{ reads, writes uint64 }

// useLines returns one line per client and login, listing its totals in each pool.
func (a *audit) useLines() []wire.LogLine {
	var lines []wire.LogLine
	for _, u := range slices.SortedFunc(maps.Keys(a.uses), compareUse) {
		text := u.pool + ": " + units.CountText(int(a.uses[u].reads), "read") + ", " + units.CountText(int(a.uses[u].writes), "write")
		if n := len(lines); n > 0 && lines[n-1].Who == u.entity && lines[n-1].Login == u.login {
			lines[n-1].Text += "; " + text
			continue
		}
		lines = append(lines, wire.LogLine{Level: "info", Who: u.entity, Login: u.login, Proof: proofOf(u.entity, u.login), Channel: "audit", Text: "used " + text})
	}
	return lines
}

func compareUse(a, b clientUse) int {
	return cmp.Or(cmp.Compare(a.entity, b.entity), cmp.Compare(a.login, b.login), cmp.Compare(a.pool, b.pool))
}

// refused rejects an unauthorized request and records it in the audit log.
func (l *leader) refused(a *asker, err *wire.Error) {
	l.c.fail(*a, err)
	if st := l.c.st; st.auth != nil {
		l.audit.noteRefused(l.c.now.Mono, st.auditLine(a, "refused: "+err.Text), 1)
	}
}

// writeNotes queues the pending audit log lines and last-used times for proposal to the replicated log.
func (l *leader) writeNotes() {
	lines, used := l.audit.take(l.c.now.Mono)
	if len(lines) > 0 {
		l.enqueue(&logMessages{lines}, urgent)
	}
	if len(used) > 0 {
		l.enqueue(&entityUses{used}, urgent)
	}
}

// entityUses is an intent (a queued state change) that updates the last-used time of entities.
type entityUses struct {
	names []string
}

func (u *entityUses) absorb(_ *leader, other intent) bool {
	o, ok := other.(*entityUses)
	if !ok {
		return false
	}
	u.names = append(u.names, o.names...)
	return true
}

func (*entityUses) cancel(*leader, *wire.Error) {}

func (u *entityUses) plan(_ *leader, d *draft) verdict {
	slices.Sort(u.names)
	u.names = slices.DeleteFunc(slices.Compact(u.names), func(name string) bool {
		e := d.st.auth.entity(name)
		return e == nil || e.Used >= d.time || e.lastUse(d.st.leads()) == hourOf(d.date)
	})
	if len(u.names) == 0 {
		return done
	}
	edit := d.authEdit()
	edit.Used = slices.Clip(edit.Used)
	for _, name := range u.names {
		edit.Used = append(edit.Used, entityUse{name, d.time})
	}
	return planned
}
