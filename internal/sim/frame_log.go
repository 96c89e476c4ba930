package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// frameLog builds the cluster log for the web UI by merging the run's narrative of events with the list of random
// faults.
type frameLog struct {
	lines    []status.LogLine
	narrated int // number of narrative lines merged so far
	injected int // number of random faults merged so far
}

// update appends the narrative lines and random faults that were recorded since the last call.
func (g *frameLog) update(story *story, injected []*Strike) {
	var fresh []status.LogLine
	for _, line := range story.lines[g.narrated:] {
		one := status.LogLine{TimeMS: osdmap.UnixMilli(line.At / time.Millisecond), Level: "info", Channel: "cluster", Who: line.Who, Text: line.Text}
		switch line.Who {
		case "step":
			one.Channel = "step"
		case "pgs":
			one.Text = "PGs: " + line.Text
		case "health":
			one.Text = "health: " + line.Text
		}
		fresh = append(fresh, one)
	}
	for _, strike := range injected[g.injected:] {
		s := *strike
		s.describe()
		text := cmp.Or(strings.Join(s.Did, "; "), scenario.KindLabel(s.Kind))
		fresh = append(fresh, status.LogLine{TimeMS: osdmap.UnixMilli(s.At / time.Millisecond), Level: "info", Channel: "step", Who: "fault", Text: text})
	}
	g.narrated, g.injected = len(story.lines), len(injected)
	slices.SortStableFunc(fresh, func(a, b status.LogLine) int { return int(a.TimeMS - b.TimeMS) })
	for _, line := range fresh {
		line.Seq = uint64(len(g.lines)) + 1
		g.lines = append(g.lines, line)
	}
}

// from returns the log lines starting at line number seq (1-based).
func (g *frameLog) from(seq uint64) []status.LogLine {
	first := min(max(seq, 1)-1, uint64(len(g.lines)))
	return slices.Clone(g.lines[first:])
}
