package mon

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/internal/core/guard"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// boot is an intent (a queued state change) that marks a booting OSD up. If the OSD's previous incarnation is still up
// in the map, this takes two epochs: one to mark it down and one to mark the new incarnation up (protocol 3.2).
type boot struct {
	asker
	ask *wire.Boot
}

func (b *boot) absorb(l *leader, other intent) bool {
	o, ok := other.(*boot)
	if !ok || o.ask.OSD != b.ask.OSD {
		return false
	}
	l.c.drop(b.asker)
	*b = *o
	return true
}

func (b *boot) cancel(l *leader, err *wire.Error) { l.c.fail(b.asker, err) }

func (b *boot) plan(l *leader, d *draft) verdict {
	id := b.ask.OSD
	o, exists := d.m.OSD(id)
	if !d.touches(id) && o.Up && wire.GID(o.GID) == b.ask.GID {
		l.c.reply(b.asker, &wire.Done{Epoch: d.m.Epoch()}, nil)
		return done
	}
	if err := b.check(d, &o, exists); err != nil {
		l.c.log(core.Warn, "boot refused", "osd", id, "err", err)
		return b.reject(l, d, err)
	}
	if d.touches(id) {
		return later
	}
	if o.Up {
		if err := d.editOSD(id, func(c *osdmap.OSDChange) { c.Down = true }); err != nil {
			return later
		}
		d.note("info", l.c.entity.String(), fmt.Sprintf("%v is booting again, so its previous incarnation %016x is marked down first", id, o.GID))
		return halfPlanned
	}
	if d.m.Has(osdmap.FlagNoUp) {
		l.c.fail(b.asker, wire.Busy.Errorf("%v cannot come up while the noup flag is set; zeph flag unset noup", id))
		return done
	}
	text, err := b.markUp(l, d, &o, exists)
	if err != nil {
		if d.changed {
			return later
		}
		l.refuse(b.asker, wire.Denied.Errorf("boot of %v: %v", id, err))
		return done
	}
	if o.Destroyed {
		b.warnOfIgnoredOptions(l, d)
	}
	d.endReservation(id)
	d.note("info", l.c.entity.String(), text)
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) { l.c.reply(b.asker, &wire.Done{Epoch: e}, nil) })
	return planned
}

// reject fails the boot. The OSD then exits, so a split brain has to be recorded first.
func (b *boot) reject(l *leader, d *draft, err *wire.Error) verdict {
	if len(b.ask.Alone) > 0 {
		err = err.Code.Errorf("keep this directory: it may have served %s alone, and hold acknowledged writes that the "+
			"cluster does not have (see zeph health detail). %s", units.CountText(len(b.ask.Alone), "PG"), err.Text)
	}
	if !d.recordSplitBrain(b.ask) {
		l.refuse(b.asker, err)
		return done
	}
	d.note("warn", l.c.entity.String(), fmt.Sprintf("a second directory of %v is rejected, and may hold acknowledged writes", b.ask.OSD))
	d.onCommit = append(d.onCommit, func(osdmap.Epoch) { l.c.fail(b.asker, err) })
	return planned
}

// warnOfIgnoredOptions logs the class and weight that a replacement disk has asked for in vain. A weight that merely
// follows from the disk's size is left to the health check OSD_WEIGHT_MISMATCH.
func (b *boot) warnOfIgnoredOptions(l *leader, d *draft) {
	var weight *crush.Weight
	if w := weightFor(b.ask); b.ask.Weight != 0 && b.ask.Size != 0 && !softstate.Fits(w, b.ask.Size) {
		weight = &w
	}
	for _, text := range guard.IgnoredOptions(d.m.Crush(), b.ask.OSD, b.ask.Class, weight) {
		d.note("warn", l.c.entity.String(), text)
	}
}

// boot handles an OSD's request to be marked up.
func (l *leader) boot(a asker, ask *wire.Boot) {
	if ask.Diverged && l.c.st.digestAt(ask.Epoch) == 0 { // otherwise the leader compares the maps itself
		l.noteOutdated(ask.OSD, ask.Epoch, true)
	}
	if ask.Waits != "" {
		l.noteBootWaits(a, ask)
		return
	}
	if l.c.st.unconfirmed() != 0 { // the map may be too old to check the store against, and a rejection stops the OSD
		l.c.fail(a, wire.Busy.Errorf("the OSDs have not confirmed the monitors' recovery yet; see zeph health detail"))
		return
	}
	b := &boot{asker: a, ask: ask}
	if canWait(l.view(), ask.OSD) {
		l.join(b)
		return
	}
	l.enqueue(b, urgent)
}

// noteBootWaits records why a running OSD is not yet asking to be marked up. If the OSD is waiting for its previous
// incarnation to be marked down, noteBootWaits may mark that incarnation down.
//
// An OSD waits for its previous incarnation when its store has been moved to another host. If all OSDs are moved at
// once, no peer is left to report the previous incarnations as failed, and mon_osd_min_up_ratio prevents that many OSDs
// from being marked down for missing beacons (see softstate.View.WhySilentStayUp). That limit protects healthy OSDs
// that cannot reach this monitor, so it does not apply here: the new incarnation has just reached the monitor.
func (l *leader) noteBootWaits(a asker, ask *wire.Boot) {
	l.c.reply(a, &wire.Done{Epoch: l.c.st.Epoch()}, nil)
	o, ok := l.c.st.m.OSD(ask.OSD)
	if isFirstBoot(&o, ok) {
		l.joins.note(ask.OSD, l.c.now.Mono)
	}
	if !ok || o.Store != ask.Store {
		return
	}
	s := l.soft.OSD(ask.OSD)
	if !o.Up {
		s.BootWaits, s.BootWaitsAt, s.Beacon.LostAddr = ask.Waits, l.c.now.Mono, ask.LostAddr
	} else if v := l.view(); slices.Contains(v.SilentOSDs(), ask.OSD) && !l.c.st.m.Has(osdmap.FlagNoDown) {
		l.enqueue(&markDown{osd: ask.OSD, gid: s.GID, why: "no beacon for " + units.TenthsText(l.c.now.Mono-v.LastContact(s)) + ", and its store has been started again", how: wire.Silent}, gathered)
	}
}

// check rejects the boot if the OSD's store is not the one recorded in the map. It also rejects a rolled-back or cloned
// store, which it recognizes because the store has no record of the gid that the map lists for the OSD (protocol 1.3).
func (b *boot) check(d *draft, o *osdmap.OSD, exists bool) *wire.Error {
	if err := compat.Check(b.entity, b.lacks, d.requires()); err != nil {
		return err // the cluster opted into a feature while the request was queued
	}
	id, ask := b.ask.OSD, b.ask
	if err := d.checkRetired(ask.Store); err != nil {
		return err
	}
	switch {
	case id < 0 || int(id) >= osdmap.MaxOSDs:
		return wire.Denied.Errorf("osd id %d: must be 0 to %d", int32(id), osdmap.MaxOSDs-1)
	case ask.GID == 0 || ask.Store.IsZero():
		return wire.Denied.Errorf("boot of %v: its incarnation or store id is missing", id)
	case !exists || o.Store.IsZero():
		return nil
	case ask.Store != o.Store && o.LostAt > o.UpFrom:
		return nil // an empty store replaces one that was declared lost
	case ask.Store != o.Store && o.Up:
		return wire.WrongStore.Errorf("%s", d.idInUse(id))
	case ask.Store != o.Store:
		return wire.WrongStore.Errorf("%v has store %v in the map, but this is store %v, a different disk; %s",
			id, o.Store, ask.Store, d.adviseReplace(id))
	case wire.GID(o.GID) == ask.GID:
		return wire.Overtaken.Errorf("%v: incarnation %v was marked down in epoch %d; boot as a new incarnation", id, ask.GID, o.DownAt)
	case o.GID != 0 && !slices.Contains(ask.GIDs, wire.GID(o.GID)):
		return wire.WrongStore.Errorf("%v: the map has incarnation %016x of store %v, but this store has no record of it. Either this is a copy or an old state of the disk, or the monitors have an old state; for the latter, see zeph-mon recover --from-osds --help",
			id, o.GID, o.Store)
	}
	return nil
}

// markUp marks the OSD up, and adds it to the CRUSH map if it is not there.
func (b *boot) markUp(l *leader, d *draft, o *osdmap.OSD, exists bool) (string, error) {
	id, st := b.ask.OSD, d.st
	text := fmt.Sprintf("%v is up", id)
	crushMap, where, err := b.addToCrush(l.treeOf(d), d.m.Crush())
	if err != nil {
		return "", err
	}
	first := isFirstBoot(o, exists)
	var weight *crush.Weight
	in := !d.m.Has(osdmap.FlagNoIn)
	switch {
	case first && in && st.isTrue("mon_osd_auto_mark_new_in"):
		one := crush.One
		weight, text = &one, text+" for the first time, and in"
	case !first && in && o.Weight == 0 && o.OldWeight != 0:
		old := o.OldWeight
		weight, text = &old, text+" and back in with weight "+old.String()
	}
	err = d.edit(func(c *osdmap.Change) {
		ch := osdmap.OSDChange{Create: !exists, Weight: weight}
		ch.Up = &osdmap.Boot{GID: uint64(b.ask.GID), Store: b.ask.Store, Addrs: b.ask.Addrs}
		c.OSDs[id] = ch
		if int(id) >= d.m.MaxOSD() {
			n := int32(id) + 1
			c.MaxOSD = &n
		}
		if crushMap != nil {
			c.Crush = crushMap
		}
	})
	if err != nil {
		return "", err
	}
	site := l.view().Sites[id]
	if crushMap != nil {
		site = softstate.Site{} // any record is about an earlier OSD with this id
		if w := weightFor(b.ask); softstate.Fits(w, b.ask.Size) {
			d.recordFit(id, w)
		}
	}
	d.recordSite(site, b.ask, l.treeOf(d).Name(id, "host"))
	return text + where, nil
}

// isFirstBoot reports whether an OSD has never been up, or has been destroyed since.
func isFirstBoot(o *osdmap.OSD, exists bool) bool {
	if !exists {
		return true
	}
	neverUp := o.GID == 0 && o.UpFrom == 0
	return neverUp || o.Destroyed
}

// addToCrush returns a CRUSH map that includes the OSD, or nil if m includes it already. An existing OSD keeps its
// location, because an operator may have moved it.
func (b *boot) addToCrush(t *softstate.Tree, m *crush.Map) (*crush.Map, string, error) {
	id := b.ask.OSD
	if m == nil || t.Contains(id) {
		return nil, "", nil
	}
	at, err := parseLocation(b.ask.Location)
	if err != nil {
		return nil, "", err
	}
	if len(at) == 0 {
		host := b.ask.Host
		if host == "" {
			host = "host-of-" + id.String()
		}
		at = crush.Location{{Type: "host", Name: host}}
	}
	if !slices.ContainsFunc(at, func(p crush.Place) bool { return p.Type == "root" }) {
		at = append(at, crush.Place{Type: "root", Name: rootName})
	}
	w := weightFor(b.ask)
	next, err := m.AddDevice(crush.Device{ID: crush.ItemID(id), Name: id.String(), Class: b.ask.Class}, w, at)
	if err != nil {
		return nil, "", err
	}
	var words []string
	for _, p := range at {
		words = append(words, p.Type+"="+p.Name)
	}
	return next, fmt.Sprintf(", at %s with weight %v", strings.Join(words, " "), w), nil
}

// weightFor returns the CRUSH weight of a new OSD: the requested weight, or else 1 per TiB.
func weightFor(b *wire.Boot) crush.Weight {
	switch {
	case b.ZeroWeight:
		return 0
	case b.Weight != 0:
		return crush.Weight(b.Weight)
	case b.Size == 0:
		return crush.One
	}
	return softstate.WeightOf(b.Size)
}

func parseLocation(words []string) (crush.Location, error) {
	var at crush.Location
	for _, w := range words {
		kind, name, ok := strings.Cut(w, "=")
		if !ok || kind == "" || name == "" {
			return nil, fmt.Errorf("location %q: expected TYPE=NAME such as host=h1", w)
		}
		at = append(at, crush.Place{Type: kind, Name: name})
	}
	return at, nil
}
