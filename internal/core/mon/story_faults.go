package mon

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// FaultEvents is the event that gives a monitor the latest starts and ends of injected faults, oldest first. Every
// monitor gets them, and whichever is the leader logs the ones that the cluster log is missing. So a fault needs no
// quorum, and is logged once, whatever elections it causes.
type FaultEvents struct{ Events []FaultEvent }

// FaultEvent is the start or the end of an injected fault.
type FaultEvent struct {
	At   osdmap.UnixMilli
	Text string // unique, because it includes the time
}

// faultsAuthor is the Who of the lines about faults.
const faultsAuthor = "chaos"

// tellFaults logs the fault events that are new. A leader calls it when it starts, and when the events change.
func (l *leader) tellFaults() {
	if l.ready && l.c.st.m != nil && len(l.c.faultEvents) > 0 {
		l.enqueue(faultLines{}, urgent)
	}
}

// faultLines is an intent (a queued state change) that adds the missing fault events to the cluster log.
type faultLines struct{}

func (faultLines) absorb(_ *leader, other intent) bool { return other == faultLines{} }
func (faultLines) cancel(*leader, *wire.Error)         {}

func (faultLines) plan(l *leader, d *draft) verdict {
	kept := d.st.lines.slice()
	isLogged := make(map[string]bool)
	for _, line := range slices.Concat(kept, d.story) {
		if line.Who == faultsAuthor {
			isLogged[line.Text] = true
		}
	}
	var horizon osdmap.UnixMilli // an event up to this time may have been logged, and since been trimmed
	if len(kept) >= keptLines {
		horizon = d.st.leads().dated(kept[0]).Time
	}
	result := done
	for _, e := range l.c.faultEvents {
		if !isLogged[e.Text] && e.At > horizon {
			line := wire.LogLine{Level: "info", Who: faultsAuthor, Channel: "cluster", Text: e.Text}
			d.story, result = append(slices.Clip(d.story), line), planned
		}
	}
	return result
}
