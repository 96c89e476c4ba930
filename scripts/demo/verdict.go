package main

import (
	"errors"
	"strings"

	"zeph/internal/sim/summary"
)

// The failures that the verdict tells apart. Each is the start of a longer message.
var (
	errLost    = errors.New("lost")
	errChanged = errors.New("changed")
	errLate    = errors.New("timed out")
)

// passed returns the verdict of a demo that has reached its end.
func (s *story) passed() *summary.Summary {
	v := &summary.Summary{Data: summary.Intact}
	v.Add("%v was killed. The cluster noticed after %s, and was healthy without it after %s.",
		victim, summary.Seconds(s.noticed), summary.Seconds(s.healed))
	v.Add("One OSD joined, another was drained, the leading monitor was killed, and all daemons restarted.")
	v.Add("%s acknowledged during the faults. The longest wait was %s.",
		summary.Were(int(s.writer.acked.Load()), "write"), summary.Seconds(s.longestWait))
	v.Add("All %s (%s) read back unchanged.", summary.Count(s.stored.read, "object"), size(s.stored.bytes))
	return v
}

// failed returns the verdict of a demo that an error has ended.
func failed(err error) *summary.Summary {
	v := &summary.Summary{Problems: []string{strings.ReplaceAll(err.Error(), "\n", "\n  ")}}
	switch {
	case errors.Is(err, errLost) || errors.Is(err, errChanged):
		v.Worsen(summary.WrongData, summary.ReportBug+" with the logs")
	case errors.Is(err, errLate):
		v.Worsen(summary.TooSlow, "repeat the demo on an idle machine, or with less data: make demo SIZE=16M")
	default:
		v.Worsen(summary.Broken, "fix the cause above, and repeat the demo")
	}
	return v
}
