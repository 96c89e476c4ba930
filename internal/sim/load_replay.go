package sim

import (
	"fmt"

	"zeph/internal/text/units"
)

// replayed counts what became of a trace's requests that were due after the warm-up.
type replayed struct {
	label   string // see workload.Plan.Label
	sent    int
	dropped int // their client was down, or a step had stopped the workload
}

func (r *replayed) count(isSent bool) {
	if isSent {
		r.sent++
	} else {
		r.dropped++
	}
}

// checkReplay fails a run that has measured none of some trace's requests, and returns a note for each trace of which
// it dropped some.
func (l *load) checkReplay() (notes []string) {
	if l.c.w.halted {
		return nil
	}
	for _, r := range l.replayed {
		dropped := units.CountText(r.dropped, "request")
		if r.sent == 0 {
			l.findings.violation("the trace was not replayed", fmt.Sprintf("%sno request was sent after the warm-up, "+
				"and the clients were down or stopped for %s; change the steps, or lengthen the run", r.label, dropped))
		}
		if r.dropped > 0 {
			notes = append(notes, r.label+"trace: not sent, because the clients were down or stopped: "+dropped)
		}
	}
	return notes
}
