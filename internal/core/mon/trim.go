package mon

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// trim removes maps that are no longer needed, in batches.
func (l *leader) trim() {
	keep := osdmap.Epoch(l.c.st.number("mon_min_osdmap_epochs"))
	base, newest := l.c.st.base.Epoch(), l.c.st.Epoch()
	if newest < base+keep+trimStep || l.c.st.unconfirmed() != 0 {
		return
	}
	if to := min(l.soft.OldestNeeded(l.c.st.m), newest-keep); to >= base+trimStep {
		l.enqueue(&trimming{to}, gathered)
	}
}

const trimStep = 50

type trimming struct {
	to osdmap.Epoch
}

func (*trimming) absorb(_ *leader, other intent) bool { _, same := other.(*trimming); return same }

func (*trimming) cancel(*leader, *wire.Error) {}

func (t *trimming) plan(_ *leader, d *draft) verdict {
	if t.to <= d.st.base.Epoch() {
		return done
	}
	d.trim = t.to
	return planned
}
