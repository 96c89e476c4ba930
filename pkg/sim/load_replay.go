package sim

import (
	"fmt"

	"zeph/pkg/units"
)

// replayed counts what became of a trace's requests that were due after the warm-up.
type replayed struct {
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

// checkReplay fails a run that has measured none of its trace's requests, and returns a note if it dropped some.
func (l *load) checkReplay() []string {
	if l.c.cfg.Workload.Trace == "" || l.c.w.halted {
		return nil
	}
	dropped := units.CountText(l.replayed.dropped, "request")
	if l.replayed.sent == 0 {
		l.findings.violation("the trace was not replayed", fmt.Sprintf("no request was sent after the warm-up, and the "+
			"clients were down or stopped for %s; change the steps, or lengthen the run", dropped))
	}
	if l.replayed.dropped == 0 {
		return nil
	}
	return []string{"trace: not sent, because the clients were down or stopped: " + dropped}
}
