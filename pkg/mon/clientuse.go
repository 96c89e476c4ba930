package mon

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// reportUse handles what an OSD reports about its clients: requests that it refused, and what they did in each pool.
func (l *leader) reportUse(b *wire.Beacon) {
	if l.c.st.auth == nil {
		return
	}
	for _, r := range b.Refused {
		line := wire.LogLine{Level: "info", Who: cmp.Or(r.Entity, "client.?"), Login: r.Login, Proof: proofOf(r.Entity, r.Login), Channel: "audit", Text: "refused by " + b.OSD.String() + ": " + r.Reason}
		l.noteRefused(line, r.Count)
	}
	for _, u := range b.Use {
		name := fmt.Sprintf("pool %d", u.Pool) // it was removed in the meantime
		if p, ok := l.c.st.m.Pool(u.Pool); ok {
			name = p.Name
		}
		key := clientUse{u.Entity, u.Login, name}
		sum := l.uses[key]
		l.uses[key] = useCount{sum.reads + u.Reads, sum.writes + u.Writes}
		l.noteUsed(u.Entity)
	}
}

// proofOf returns how an OSD knows a client.
func proofOf(entity, login string) string {
	switch {
	case entity == "":
		return proofNone
	case login != "":
		return proofLogin
	}
	return proofKey
}

// clientUse identifies a client, or the person or role that has logged in as it, in a pool.
type clientUse struct{ entity, login, pool string }

type useCount struct{ reads, writes uint64 }

// writeNotes writes lines about refused requests, and once in each hour those about what clients did. It is called at each tick, so
// that notes never delay a command.
func (l *leader) writeNotes() {
	now := l.c.now.Mono
	if now >= l.usesSince+time.Hour {
		l.notes = append(l.notes, l.useLines()...)
		l.usesSince = now
		clear(l.uses)
	}
	l.notes = append(l.notes, l.refusals.end(now)...)
	if len(l.notes) > 0 {
		l.enqueue(&logMessages{l.notes}, urgent)
		l.notes = nil
	}
	if len(l.used) > 0 {
		l.enqueue(&entityUses{names: l.used, hour: l.hour()}, urgent)
		l.used = nil
	}
}

// useLines returns a line for each client and login, with the sums for all pools.
func (l *leader) useLines() []wire.LogLine {
	var lines []wire.LogLine
	for _, u := range slices.SortedFunc(maps.Keys(l.uses), compareUse) {
		text := u.pool + ": " + units.CountText(int(l.uses[u].reads), "read") + ", " + units.CountText(int(l.uses[u].writes), "write")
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

// noteUsed notes that an entity is in use. The auth database gets that at the next tick, to the hour.
func (l *leader) noteUsed(name string) {
	if e := l.c.st.auth.entity(name); e != nil && e.Used < l.hour() && !slices.Contains(l.used, name) {
		l.used = append(l.used, name)
	}
}

// hour returns the present hour by the wall clock.
func (l *leader) hour() osdmap.UnixMilli {
	const hour = osdmap.UnixMilli(time.Hour / time.Millisecond)
	return l.c.now.Wall / hour * hour
}

// entityUses notes that entities were used in an hour.
type entityUses struct {
	names []string
	hour  osdmap.UnixMilli
}

func (u *entityUses) absorb(_ *leader, other intent) bool {
	o, ok := other.(*entityUses)
	if !ok || o.hour != u.hour {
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
		return e == nil || e.Used >= u.hour
	})
	if len(u.names) == 0 {
		return done
	}
	edit := d.authEdit()
	edit.Used = slices.Clip(edit.Used)
	for _, name := range u.names {
		edit.Used = append(edit.Used, entityUse{name, u.hour})
	}
	return planned
}
