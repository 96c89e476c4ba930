package simcmd

import (
	"bufio"
	"fmt"
	"strconv"
	"time"

	"zeph/internal/cli/render"
	"zeph/internal/sim"
	"zeph/internal/text/units"
)

// writePhases prints the measurements of a run with zones, with one row for each phase and pool.
func writePhases(w *bufio.Writer, phases []sim.Phase) {
	t := render.Columns("PHASE<", "POOL<", "WRITES", "MEDIAN", "P99", "STALLED", "RESUMED", "RECOVERY", "BETWEEN ZONES")
	for _, phase := range phases {
		step := phase.Step
		for _, p := range phase.Pools {
			resumed := secondsOrDash(p.Resumed)
			if p.Resumed < 0 {
				resumed = "not yet"
			}
			t.Row(step, p.Pool, strconv.Itoa(p.Writes), millisOrDash(p.Median), millisOrDash(p.P99),
				secondsOrDash(p.Stalled), resumed, units.SizeText(p.Recovery), units.SizeText(p.RecoveryAcross))
			step = ""
		}
	}
	fmt.Fprintln(w)
	t.Write(w)
	fmt.Fprintln(w)
}

func millisOrDash(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f ms", d.Seconds()*1000)
}

func secondsOrDash(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f s", d.Seconds())
}
