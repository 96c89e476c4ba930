package space

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/sim/measure"
)

// maxNamed is the number of OSDs that a warning lists.
const maxNamed = 20

func percent(ppm uint32) string { return fmt.Sprintf("%g %%", float64(ppm)/10_000) }

// Verdict states in one line whether the data fits.
func Verdict(s *measure.Space) string {
	when := strings.TrimRight(" "+s.When, " ")
	switch {
	case s.IsShort():
		return "not enough space" + when + ": " + countOSDs(s)
	case !s.Checked:
		return "free space was not checked, because " + s.Missing
	}
	fits, about := "the data fits", ""
	if s.Estimated {
		fits, about = "the data should fit", "about "
	}
	text := fmt.Sprintf("%s%s: the fullest OSD, osd.%d, would use %s%.1f %% of its space", fits, when, s.Fullest.OSD,
		about, 100*share(s.Fullest))
	if passes(s.Fullest, s.NearFull) {
		text += ", which is above the nearfull ratio of " + percent(s.NearFull)
	}
	return text
}

// countOSDs says how many OSDs would be above each ratio.
func countOSDs(s *measure.Space) string {
	full := 0
	for _, o := range s.TooFull {
		if passes(&o, s.Full) {
			full++
		}
	}
	text := render.Plural(len(s.TooFull), "OSD") + " would be above the "
	if full == len(s.TooFull) {
		return text + "full ratio of " + percent(s.Full)
	}
	text += "backfillfull ratio of " + percent(s.BackfillFull)
	if full > 0 {
		text += fmt.Sprintf(", and %d of them above the full ratio of %s", full, percent(s.Full))
	}
	return text
}

// Warning names the OSDs that would be too full, and what Ceph would do, in whole lines. It is empty if there are none.
func Warning(s *measure.Space) string {
	if !s.IsShort() {
		return ""
	}
	lines := []string{"WARNING: " + Verdict(s)}
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for _, o := range s.TooFull[:min(maxNamed, len(s.TooFull))] {
		add("osd.%-4d would be %5.1f %% full (now %.1f %% of %s)", o.OSD, 100*share(&o),
			100*float64(o.Before)/float64(o.Size), render.Size(o.Size))
	}
	if rest := len(s.TooFull) - maxNamed; rest > 0 {
		add("… and %s (-o json has all)", render.Plural(rest, "more OSD"))
	}
	if slices.ContainsFunc(s.TooFull, func(o measure.OSDSpace) bool { return o.Receives }) {
		add("Ceph stops backfilling to an OSD at the backfillfull ratio (%s), so the data would not finish moving.",
			percent(s.BackfillFull))
		add("PGs would wait in backfill_toofull, and those that have lost a replica would stay degraded.")
	} else {
		add("No data would move to these OSDs, but Ceph would reject any later backfill to them.")
	}
	add("Once an OSD reaches the full ratio (%s), Ceph blocks writes to every pool that uses it.", percent(s.Full))
	if !s.Checked {
		add("The shortage may be worse, because %s.", s.Missing)
	}
	if s.Estimated {
		add("These figures are estimates from totals and weights; --pg-dump supplies the usage of each existing OSD.")
	}
	add("Next: add OSDs or delete data, or rebalance if other OSDs have room (zeph balancer eval).")
	return strings.Join(lines, "\n  ") + "\n"
}
