package mon

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// upThru is an intent that records in the map that a primary was up in the first epoch of an interval (protocol 4.3).
// One request covers all of an OSD's PGs.
type upThru struct {
	askers []asker
	osd    osdmap.OSDID
	gid    wire.GID
	want   osdmap.Epoch
}

func (u *upThru) absorb(_ *leader, other intent) bool {
	o, ok := other.(*upThru)
	if !ok || o.osd != u.osd || o.gid != u.gid {
		return false
	}
	u.askers, u.want = append(u.askers, o.askers...), max(u.want, o.want)
	return true
}

func (u *upThru) cancel(l *leader, err *wire.Error) {
	for _, a := range u.askers {
		l.c.fail(a, err)
	}
}

func (u *upThru) plan(l *leader, d *draft) verdict {
	o, _ := d.st.m.OSD(u.osd)
	switch {
	case !o.Up || wire.GID(o.GID) != u.gid:
		u.cancel(l, wire.Overtaken.Errorf("%v: incarnation %v is not up in epoch %d", u.osd, u.gid, d.st.Epoch()))
		return done
	case u.want <= o.UpThru:
		u.answer(l, d.st.Epoch())
		return done
	case u.want > d.st.Epoch():
		u.cancel(l, wire.Busy.Errorf("%v asks for up_thru %d, but the newest epoch here is %d", u.osd, u.want, d.st.Epoch()))
		return done
	case d.c.OSDs[u.osd].Down:
		return later // up_thru must not be recorded in the epoch that marks the OSD down
	}
	if err := d.editOSD(u.osd, func(c *osdmap.OSDChange) { c.UpThru = max(c.UpThru, u.want) }); err != nil {
		return later
	}
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) { u.answer(l, e) })
	return planned
}

func (u *upThru) answer(l *leader, e osdmap.Epoch) {
	for _, a := range u.askers {
		l.c.reply(a, &wire.Done{Epoch: e}, nil)
	}
}
