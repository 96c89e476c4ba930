//go:build !windows

package labcmd

import (
	"bufio"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/render"
	"zeph/internal/fault"
	"zeph/internal/lab/chaos"
)

// shown returns faults for a command's output: never nil, and without what only identifies a process.
func shown(faults []fault.Fault) []fault.Fault {
	all := []fault.Fault{}
	for _, f := range faults {
		f.Incarnation, f.Container, f.Queue = 0, "", 0
		all = append(all, f)
	}
	return all
}

// faultLine describes a fault and when it ends.
func faultLine(f fault.Fault) string {
	line := render.Plain(f.String()) + ", " + f.Ending(time.Now())
	if f.Hidden {
		line += " (hidden)"
	}
	return line
}

// startedFault is the result of a command that injects a fault.
type startedFault struct {
	fault.Fault               // for all daemons that were hit
	OtherSide   []string      `json:"other_side,omitempty"`
	Replaced    []fault.Fault `json:"replaced,omitempty"`
	// OutweighedBy lists the partitions and longer delays that apply to some of the same messages as a new delay.
	OutweighedBy []fault.Fault `json:"outweighed_by,omitempty"`

	each        []fault.Fault // as they are listed
	namesOthers bool          // OtherSide is complete, and says more than the fault's description
}

func newStartedFault(result *chaos.Injected) *startedFault {
	s := &startedFault{each: shown(result.Started), Replaced: shown(fault.Visible(result.Replaced))}
	slices.SortFunc(s.each, func(a, b fault.Fault) int { return fault.CompareNames(a.Side[0], b.Side[0]) })
	s.Fault, s.Side = s.each[0], nil
	for _, f := range s.each {
		s.Side = append(s.Side, f.Side...)
	}
	if s.IsGated() {
		s.OtherSide = s.Fault.OtherSide(result.Daemons)
		s.namesOthers = slices.Contains(s.Peers(), fault.Others) && result.Daemons != nil
	}
	for _, other := range shown(fault.Visible(result.Others)) {
		if s.isOutweighedBy(&other) {
			s.OutweighedBy = append(s.OutweighedBy, other)
		}
	}
	return s
}

func (s *startedFault) isOutweighedBy(other *fault.Fault) bool {
	isStronger := other.IsPartition() || (other.Verb == fault.Delay && other.Delay > s.Delay)
	if s.Verb != fault.Delay || !isStronger {
		return false
	}
	sharesLink := func(from, to string) bool { return s.Affects(from, to) && other.Affects(from, to) }
	return slices.ContainsFunc(s.Side, func(near string) bool {
		return slices.ContainsFunc(s.OtherSide, func(far string) bool { return sharesLink(near, far) || sharesLink(far, near) })
	})
}

func (s *startedFault) WriteText(w *bufio.Writer) {
	for _, f := range s.each {
		fmt.Fprintln(w, faultLine(f))
	}
	if s.namesOthers {
		fmt.Fprintf(w, "on the other side: %s\n", render.Plain(strings.Join(s.OtherSide, ", ")))
	}
	for _, f := range s.Replaced {
		fmt.Fprintf(w, "this replaces: %s\n", render.Plain(f.String()))
	}
	for _, f := range s.OutweighedBy {
		fmt.Fprintf(w, "where they overlap, this still applies instead: %s\n", faultLine(f))
	}
	if s.Until.IsZero() {
		fmt.Fprintf(w, "to end it: %s\n", fault.HealCommand)
		return
	}
	fmt.Fprintf(w, "it ends at %s; to end it sooner: %s\n", s.Until.Local().Format(time.TimeOnly), fault.HealCommand)
}

type activeFaults []fault.Fault

func (all activeFaults) WriteText(w *bufio.Writer) {
	if len(all) == 0 {
		fmt.Fprintln(w, "no fault to list")
	}
	for _, f := range all {
		fmt.Fprintln(w, faultLine(f))
	}
}

type healedFaults struct {
	Healed  []fault.Fault `json:"healed"`
	Removed []fault.Fault `json:"removed,omitempty"`
	Run     string        `json:"abandoned_run,omitempty"`
	Left    []fault.Fault `json:"left"`

	WasCorrupt bool `json:"was_corrupt,omitempty"`
}

func (h healedFaults) WriteText(w *bufio.Writer) {
	switch {
	case h.WasCorrupt:
		fmt.Fprintln(w, "the corrupt list of faults was removed, which ends all network faults; check zeph status for "+
			"daemons that are still down")
	case len(h.Healed)+len(h.Removed) == 0 && h.Run == "":
		fmt.Fprintln(w, "nothing was healed, because "+h.whyNothing())
	}
	var said []string // a daemon can leave several faults that had the same effect on it
	for _, f := range h.Healed {
		if text := f.String(); !slices.Contains(said, text) {
			said = append(said, text)
			fmt.Fprintf(w, "healed: %s\n", render.Plain(text))
		}
	}
	for _, f := range h.Removed {
		fmt.Fprintf(w, "%s is not started, because it has been removed from the cluster\n", render.Plain(f.Side[0]))
	}
	if h.Run != "" {
		fmt.Fprintf(w, "undid the changes of the abandoned chaos run in %s\n", render.Plain(h.Run))
	}
	for _, f := range h.Left {
		fmt.Fprintf(w, "still active: %s\n", faultLine(f))
	}
}

func (h healedFaults) whyNothing() string {
	switch {
	case len(h.Left) == 0:
		return "there was no such fault"
	case slices.ContainsFunc(h.Left, func(f fault.Fault) bool { return !f.OfRun }):
		return "no fault was injected into those daemons"
	}
	return "a chaos run heals its own faults; if it has ended: zeph chaos clean"
}
