package mon

import (
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// pgTemp is an intent that sets or removes pg_temp entries at the request of the PGs' primary (protocol 10.6).
type pgTemp struct {
	asker
	ask *wire.PGTemp
}

func (p *pgTemp) absorb(l *leader, other intent) bool {
	o, ok := other.(*pgTemp)
	if !ok || o.ask.OSD != p.ask.OSD || o.ask.GID != p.ask.GID {
		return false
	}
	l.c.drop(p.asker)
	merged := *o.ask
	for _, old := range p.ask.Asks {
		if !slices.ContainsFunc(merged.Asks, func(a wire.TempAsk) bool { return a.PG == old.PG }) {
			merged.Asks = append(merged.Asks[:len(merged.Asks):len(merged.Asks)], old)
		}
	}
	p.asker, p.ask = o.asker, &merged
	return true
}

func (p *pgTemp) cancel(l *leader, err *wire.Error) { l.c.fail(p.asker, err) }

// plan adds the valid changes in the request to the draft. The OSD gets an error only if none of them is valid.
func (p *pgTemp) plan(l *leader, d *draft) verdict {
	if !softstate.IsUp(l.c.st.m, p.ask.OSD, p.ask.GID) {
		p.cancel(l, wire.Overtaken.Errorf("%v: incarnation %v is not up in epoch %d", p.ask.OSD, p.ask.GID, d.st.Epoch()))
		return done
	}
	var refused *wire.Error
	changes, fine := 0, 0
	for _, ask := range p.ask.Asks {
		changed, err := p.planPG(l, d, ask)
		switch {
		case err != nil:
			refused = err
		case changed:
			changes++
		default:
			fine++
		}
	}
	switch {
	case changes > 0:
		d.onCommit = append(d.onCommit, func(e osdmap.Epoch) { l.c.reply(p.asker, &wire.Done{Epoch: e}, nil) })
		return planned
	case refused != nil && fine == 0:
		l.c.fail(p.asker, refused)
	default:
		l.c.reply(p.asker, &wire.Done{Epoch: d.st.Epoch()}, nil)
	}
	return done
}

// planPG adds the change for one PG to the draft, unless the map has it already.
func (p *pgTemp) planPG(l *leader, d *draft, ask wire.TempAsk) (changed bool, _ *wire.Error) {
	pg := osdmap.PGID(ask.PG)
	mapping, ok := l.mappings.Table.PG(pg)
	if !ok {
		return false, wire.NoPool.Errorf("pg %v does not exist in epoch %d", pg, d.st.Epoch())
	}
	primary := mapping.ActingPrimary
	if primary == osdmap.NoOSD {
		primary = mapping.UpPrimary
	}
	switch {
	case primary != p.ask.OSD:
		return false, wire.Overtaken.Errorf("pg %v: its primary is %v, not %v, in epoch %d", pg, primary, p.ask.OSD, d.st.Epoch())
	case !l.mappings.IsCurrentInterval(pg, ask.Interval):
		return false, wire.Overtaken.Errorf("pg %v: the request is for the interval of epoch %d, but the current one started in %d", pg, ask.Interval, l.mappings.IntervalStart(pg))
	}
	old, has := d.m.PGTemp(pg)
	wanted := ask.OSDs
	if slices.Equal(wanted, mapping.UpMembers()) {
		wanted = nil // without a pg_temp, the acting set is the up set
	}
	staysUnset := !has && len(wanted) == 0
	staysSame := has && slices.Equal(old, wanted)
	if staysUnset || staysSame {
		return false, nil
	}
	for _, id := range wanted {
		if !d.st.m.IsUp(id) {
			return false, wire.Overtaken.Errorf("pg %v: %v is down in epoch %d", pg, id, d.st.Epoch())
		}
	}
	if err := d.edit(func(c *osdmap.Change) { c.PGTemp[pg] = wanted }); err != nil {
		return false, wire.Denied.Errorf("pg %v: %v", pg, err)
	}
	return true, nil
}

// isUpSet reports whether a pg_temp has the OSDs and the primary of the up set. The order of the others means nothing
// to the primary, which would therefore never ask to remove the entry.
func isUpSet(at *placement.Mapping, temp []osdmap.OSDID) bool {
	up := at.UpMembers()
	if slices.Equal(up, temp) {
		return true
	}
	hasSameOSDs := slices.Equal(slices.Sorted(slices.Values(up)), slices.Sorted(slices.Values(temp)))
	return hasSameOSDs && temp[0] == up[0] && temp[0] == at.UpPrimary
}

// removeUselessTemps removes redundant pg_temp entries from the draft's map: those that equal the up set, and those
// whose OSDs are all down.
func (l *leader) removeUselessTemps(d *draft) {
	if !d.changed || d.m == nil {
		return
	}
	var useless []osdmap.PGID
	var mapper *placement.Mapper
	var scratch placement.Scratch
	for pg, osds := range d.m.AllPGTemps() {
		live := slices.ContainsFunc(osds, d.m.IsUp)
		if live && mapper == nil {
			var err error
			if mapper, err = placement.New(d.m); err != nil {
				panic(fmt.Sprintf("mon: the draft of epoch %d: %v", d.m.Epoch(), err))
			}
		}
		pool, _ := d.m.Pool(pg.Pool)
		if !live {
			useless = append(useless, pg)
		} else if at := mapper.Map(&scratch, &pool, pg); isUpSet(&at, osds) {
			useless = append(useless, pg)
		}
	}
	if len(useless) == 0 {
		return
	}
	err := d.edit(func(c *osdmap.Change) {
		for _, pg := range useless {
			c.PGTemp[pg] = nil
		}
	})
	if err != nil {
		l.c.log(core.Warn, "cannot remove redundant pg_temp entries", "epoch", d.m.Epoch(), "err", err)
	}
}
