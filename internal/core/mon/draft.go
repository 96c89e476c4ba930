package mon

import (
	"maps"
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// draft is the next replicated log entry while it is being built. It collects the changes that intents make on top of
// the latest state. The draft's map includes these changes, so each intent sees the changes of earlier ones.
type draft struct {
	stamp
	preface []wire.LogLine // lines that start the entry, but are no reason to make one

	st      *State
	c       *osdmap.Change
	m       *osdmap.Map // the state's map with c applied
	changed bool        // whether c contains any changes
	create  *create
	config  []configEdit
	mons    []monEdit
	trim    osdmap.Epoch
	story   []wire.LogLine // lines that are not about the draft's change of the map
	lines   []wire.LogLine
	answers []answer
	auth    *authEdit       // nil if the auth database does not change
	tree    *softstate.Tree // cached result of leader.treeOf, or nil

	intents  []intent               // the intents whose changes are in the draft
	onCommit []func(e osdmap.Epoch) // called on commit with the resulting epoch
}

// newDraft returns an empty draft for the given date; see State.stampAt.
func newDraft(st *State, now, tolerance osdmap.UnixMilli) *draft {
	d := &draft{stamp: st.stampAt(now, tolerance), st: st, m: st.m}
	if d.m != nil {
		d.c = d.m.Next(d.mapTime)
	}
	return d
}

// empty reports whether the draft changes nothing.
func (d *draft) empty() bool { return d.onlyReplies() && len(d.answers) == 0 }

// onlyReplies reports whether the draft changes nothing but the stored replies.
func (d *draft) onlyReplies() bool {
	return !d.changed && d.create == nil && len(d.config)+len(d.mons)+len(d.story)+len(d.lines) == 0 && d.trim == 0 && d.auth == nil
}

// edit modifies the draft's osdmap.Change. If the result would not be a valid map, it returns the error and leaves the
// draft unchanged.
func (d *draft) edit(change func(c *osdmap.Change)) error {
	c := cloneChange(d.c)
	change(c)
	m, err := d.st.m.Apply(c)
	if err != nil {
		return err
	}
	d.c, d.m, d.changed = c, m, true
	return nil
}

// editOSD modifies the draft's pending change for one OSD.
func (d *draft) editOSD(id osdmap.OSDID, change func(c *osdmap.OSDChange)) error {
	return d.edit(func(c *osdmap.Change) {
		o := c.OSDs[id]
		change(&o)
		c.OSDs[id] = o
	})
}

// editPool adds or replaces a pool.
func (d *draft) editPool(p osdmap.Pool) error {
	return d.edit(func(c *osdmap.Change) {
		c.Pools = slices.DeleteFunc(c.Pools, func(other osdmap.Pool) bool { return other.ID == p.ID })
		c.Pools = append(c.Pools, p)
	})
}

// touches reports whether the draft changes an OSD.
func (d *draft) touches(id osdmap.OSDID) bool { _, ok := d.c.OSDs[id]; return ok }

// authEdit returns the draft's auth edit for modification. It clones the edit first, so that earlier copies of the
// draft are unaffected.
func (d *draft) authEdit() *authEdit {
	next := new(authEdit)
	if d.auth != nil {
		*next = *d.auth
	}
	d.auth = next
	return next
}

// epoch returns the epoch of the map that will contain the draft's changes.
func (d *draft) epoch() osdmap.Epoch {
	switch {
	case d.changed:
		return d.c.Epoch()
	case d.m != nil:
		return d.m.Epoch()
	}
	return 0
}

// note adds a line to the cluster log.
func (d *draft) note(level, who, text string) {
	d.lines = append(d.lines, wire.LogLine{Level: level, Who: who, Text: text, Channel: "cluster"})
}

// audit adds a line about a request to the cluster log.
func (d *draft) audit(a *asker, text string) {
	d.lines = append(d.lines[:len(d.lines):len(d.lines)], d.st.auditLine(a, text))
}

// auditLine returns an audit log line for a request. If there is an auth database, the line records how the sender
// authenticated.
func (s *State) auditLine(a *asker, text string) wire.LogLine {
	l := wire.LogLine{Level: "info", Who: a.name(), Text: text, Channel: "audit"}
	if s.auth != nil {
		id := s.identify(a.entity, a.who)
		l.Proof, l.Login = id.proof, id.login
	}
	return l
}

// entry returns the draft as an entry of the replicated log.
func (d *draft) entry() (*entry, error) {
	e := &entry{
		Base: d.st.version, Time: d.time, Create: d.create, Config: slices.Concat(d.edits, d.config), Mons: d.mons,
		Trim: d.trim, Lines: slices.Concat(d.story, d.preface, d.lines), Answers: d.answers, Auth: d.auth,
	}
	if d.changed {
		b, err := d.c.Encode()
		if err != nil {
			return nil, err
		}
		e.Change = b
		for i := len(d.story); i < len(e.Lines); i++ {
			e.Lines[i].Epoch = d.c.Epoch()
		}
	}
	if d.st.auth != nil || d.auth != nil {
		before := d.st.lastLine()
		for i := range e.Lines {
			l := &e.Lines[i]
			l.Seq, l.Time = d.st.lines.end()+uint64(i), d.date
			record := recordOf(l, before)
			e.Records = append(e.Records, record)
			before = &wire.LogLine{Time: l.Time, Head: chainHead(before.Head, record)}
		}
		e.Lines = nil
	}
	return e, nil
}

func cloneChange(c *osdmap.Change) *osdmap.Change {
	n := *c
	n.Pools, n.RemovedPools = slices.Clone(c.Pools), slices.Clone(c.RemovedPools)
	n.OSDs = maps.Clone(c.OSDs)
	n.Upmap, n.UpmapItems = maps.Clone(c.Upmap), maps.Clone(c.UpmapItems)
	n.PGTemp, n.PrimaryTemp = maps.Clone(c.PGTemp), maps.Clone(c.PrimaryTemp)
	n.UpmapPrimary = maps.Clone(c.UpmapPrimary)
	return &n
}
