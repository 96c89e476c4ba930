package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Watch compares the cluster's health once a second. It detects when problems are raised or cleared, so that they can
// be logged, and when mutes expire. A problem that appears in only one comparison is ignored. The zero value is ready
// to use.
type Watch struct {
	started   bool                     // whether previous and logged have been initialized
	previous  map[string]status.Check  // problems seen in the last comparison, by code
	logged    map[string]string        // summaries of the problems logged as raised, by code
	mutedGone map[string]time.Duration // when each muted problem cleared, by code
}

// Compare compares h with the health passed to the previous call, and returns the lines to add to the cluster log and
// the mutes to remove. It does nothing until all OSDs have reported. Call it once a second.
func (w *Watch) Compare(v *softstate.View, h status.Health, mutes []Mute) ([]wire.LogLine, []EndedMute) {
	if len(h.Waiting) > 0 {
		return nil, nil
	}
	wrong := make(map[string]status.Check)
	for _, c := range h.Checks {
		wrong[c.Code] = c
	}
	if !w.started {
		*w = Watch{true, wrong, loggedFaults(v.History), make(map[string]time.Duration)}
		return nil, nil
	}
	lines, ended := w.changes(wrong, "mon."+v.Self.Name), w.endMutes(v.Now, mutes, wrong)
	w.previous = wrong
	return lines, ended
}

// loggedFaults returns the summaries, by code, of the problems that earlier leaders logged as raised but not as
// cleared.
func loggedFaults(h softstate.History) map[string]string {
	logged := make(map[string]string)
	for _, line := range slices.Backward(slices.Collect(h.Lines())) {
		text, ok := strings.CutPrefix(line.Text, healthPrefix)
		if !ok || line.Channel != "cluster" {
			continue
		}
		if code, summary, begins := strings.Cut(text, ": "); begins && !strings.Contains(code, " ") {
			logged[code] = summary
		} else if code, _, ends := strings.Cut(text, " is over ("); ends {
			delete(logged, code)
		}
	}
	return logged
}

// healthPrefix is the prefix of every line that a Watch logs.
const healthPrefix = "health: "

// changes returns log lines for newly raised or cleared problems.
func (w *Watch) changes(now map[string]status.Check, who string) []wire.LogLine {
	var lines []wire.LogLine
	line := func(level, text string) {
		lines = append(lines, wire.LogLine{Level: level, Who: who, Channel: "cluster", Text: text})
	}
	for _, code := range slices.Sorted(maps.Keys(now)) {
		c := now[code]
		if _, before := w.previous[code]; !before || w.logged[code] != "" {
			continue
		}
		level := "warn"
		if c.Severity == status.Err {
			level = "error"
		}
		w.logged[code] = c.Summary
		line(level, fmt.Sprintf("%s%s: %s", healthPrefix, code, c.Summary))
	}
	for _, code := range slices.Sorted(maps.Keys(w.logged)) {
		_, before := w.previous[code]
		if _, still := now[code]; still || before {
			continue
		}
		line("info", fmt.Sprintf("%s%s is over (%s)", healthPrefix, code, w.logged[code]))
		delete(w.logged, code)
	}
	if len(lines) > 0 && len(now) == 0 && len(w.logged) == 0 {
		line("info", healthPrefix+"the cluster is healthy")
	}
	return lines
}
