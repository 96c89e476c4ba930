package osd

import (
	"time"

	"zeph/internal/core"
)

// diskLoad measures the store's queue as iostat measures a disk's. It counts the transactions and reads that the OSD
// has issued and that have not completed, so it works in every world.
type diskLoad struct {
	outstanding int
	since       time.Duration // up to when the sums below are complete

	busy     time.Duration // time with at least one request outstanding
	wait     time.Duration // sum of the times for which each request was outstanding
	usedByPG bool          // some request came from a PG, unlike the probes of an idle OSD
}

// observe accounts for one step of the core.
func (d *diskLoad) observe(now time.Duration, event core.Event, effects []core.Effect) {
	d.advance(now)
	switch event.(type) {
	case core.Durable, core.ReadDone:
		d.outstanding = max(0, d.outstanding-1)
	}
	for _, effect := range effects {
		switch e := effect.(type) {
		case core.Submit:
			d.start(e.Token)
		case core.Read:
			d.start(e.Token)
		}
	}
}

func (d *diskLoad) start(token core.Token) {
	d.outstanding++
	d.usedByPG = d.usedByPG || token.PG.Pool != 0
}

func (d *diskLoad) advance(now time.Duration) {
	if passed := now - d.since; passed > 0 && d.outstanding > 0 {
		d.busy += passed
		d.wait += passed * time.Duration(d.outstanding)
	}
	d.since = now
}

// take returns the measurements up to now, and starts again.
func (d *diskLoad) take(now time.Duration) diskLoad {
	d.advance(now)
	taken := *d
	*d = diskLoad{outstanding: d.outstanding, since: now}
	return taken
}
