package mon

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var snapCommands = map[string]command{
	"snap ls":      {args: "name pool_id", query: snapList, isPolled: true},
	"snap pending": {args: "name snap pool_id", query: snapPending},
	"snap create":  {args: "name snap yes pool_id", change: snapCreate},
	"snap rm":      {args: "name snap pool_id", change: snapRemove},
}

// maxSnapName is the maximum length of a snapshot's name, in bytes.
const maxSnapName = 255

// snap returns the snapshot specified by the "name" and "snap" arguments.
func (a args) snap(m *osdmap.Map) (osdmap.Pool, osdmap.Snap, error) {
	p, err := a.pool(m)
	if err != nil {
		return p, osdmap.Snap{}, err
	}
	name, err := a.required("snap")
	s, ok := m.SnapNamed(p.ID, name)
	if err == nil && !ok {
		err = wire.NoSnapshot.Errorf("pool %s has no snapshot %q; zeph snap ls %s lists them", p.Name, name, shell.Quote(p.Name))
	}
	return p, s, err
}

func describeSnap(p *osdmap.Pool, s osdmap.Snap) status.Snap {
	return status.Snap{Pool: p.Name, ID: s.ID, Name: s.Name, Created: s.Created}
}

// snapList lists the snapshots of one pool, or of all pools if none is named.
func snapList(v *view, a args) (any, error) {
	pools := slices.Collect(v.Map.Pools())
	if a.text("name") != "" {
		p, err := a.pool(v.Map)
		if err != nil {
			return nil, err
		}
		pools = []osdmap.Pool{p}
	}
	list := &status.Snaps{Snaps: []status.Snap{}, Doubt: v.Doubt()}
	for _, p := range pools {
		incomplete := map[osdmap.Epoch]bool{}
		for seed := range p.PGNum {
			if pg := v.PGs[osdmap.PGID{Pool: p.ID, Seed: seed}]; pg != nil {
				for _, id := range pg.Incomplete {
					incomplete[id] = true
				}
			}
		}
		for _, s := range v.Map.Snaps(p.ID) {
			snap := describeSnap(&p, s)
			snap.Incomplete = incomplete[s.ID]
			list.Snaps = append(list.Snaps, snap)
		}
	}
	return list, nil
}

// snapPending lists the PGs that may still add writes to a snapshot (protocol 25.8). A peering PG is listed even if it
// has the map that created the snapshot, because its previous primary may still be serving writes with an older map.
func snapPending(v *view, a args) (any, error) {
	p, s, err := a.snap(v.Map)
	if err != nil {
		return nil, err
	}
	pending := &status.SnapPending{Snap: describeSnap(&p, s), PGs: []string{}}
	for seed := range p.PGNum {
		id := osdmap.PGID{Pool: p.ID, Seed: seed}
		if pg := v.PGs[id]; pg == nil || pg.Epoch < s.ID || !status.HasState(pg.State, "active") {
			pending.PGs = append(pending.PGs, id.String())
		}
	}
	return pending, nil
}

func snapCreate(v *view, d *draft, a args) (outcome, error) {
	p, err := a.pool(d.m)
	if err != nil {
		return outcome{}, err
	}
	name, err := a.required("snap")
	if err != nil {
		return outcome{}, err
	}
	if err := checkNewSnap(d.m, &p, name); err != nil {
		return outcome{}, err
	}
	notice, err := v.require(d, osdmap.FeatureSnapshots, a)
	if err != nil {
		return outcome{}, err
	}
	s := osdmap.Snap{Pool: p.ID, ID: d.c.Epoch(), Name: name, Created: d.date}
	o := outcome{text: fmt.Sprintf("created snapshot %s of pool %s", name, p.Name), value: describeSnap(&p, s)}
	if notice != "" {
		o.text += "; " + notice
	}
	// If the draft already has a snapshot of this pool, the ids collide and the command is retried in the next draft.
	return o, d.edit(func(c *osdmap.Change) { c.NewSnaps = append(slices.Clip(c.NewSnaps), s) })
}

// checkNewSnap returns an error if a pool cannot get a snapshot with this name.
func checkNewSnap(m *osdmap.Map, p *osdmap.Pool, name string) error {
	unprintable := func(r rune) bool { return !unicode.IsPrint(r) }
	switch old, exists := m.SnapNamed(p.ID, name); {
	case p.Type != osdmap.Replicated:
		return fmt.Errorf("pool %s is erasure-coded, and only replicated pools have snapshots, because OSDs cannot "+
			"clone shards; to keep a copy, use zeph pool copy", p.Name)
	case len(name) > maxSnapName || !utf8.ValidString(name) || strings.ContainsFunc(name, unprintable):
		return fmt.Errorf("snapshot name %q: expected at most %d bytes of printable text", name, maxSnapName)
	case exists:
		return wire.Exists.Errorf("pool %s already has a snapshot %s, with id %d", p.Name, name, old.ID)
	case len(m.Snaps(p.ID)) >= osdmap.MaxSnaps:
		return fmt.Errorf("pool %s has %d snapshots, which is the limit; remove one with zeph snap rm", p.Name, osdmap.MaxSnaps)
	}
	return nil
}

func snapRemove(_ *view, d *draft, a args) (outcome, error) {
	p, s, err := a.snap(d.m)
	if err != nil {
		return outcome{}, err
	}
	text := fmt.Sprintf("removed snapshot %s of pool %s; its space is freed in the background", s.Name, p.Name)
	return outcome{text: text, value: describeSnap(&p, s)},
		d.edit(func(c *osdmap.Change) { c.RemovedSnaps = append(slices.Clip(c.RemovedSnaps), s) })
}
