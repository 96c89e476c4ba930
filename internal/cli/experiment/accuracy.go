package experiment

import (
	"os"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/sim/scenario"
)

// measuredError is the result of make bench-model. A test compares it with docs/internals/validation.md.
const measuredError = "against a lab on one calibrated machine, 14 of 20 throughputs and recovery times were within a factor of 1.5, " +
	"and 13 of 20 p99 latencies within 2; other hardware is unverified"

// constantTimes applies to all of the presets.
const constantTimes = "without a spread in hardware.disk or hardware.cpu, service times are constant, " +
	"so tail latencies are optimistic"

// briefly shortens the model's error for a terminal. What is true of nearly every study becomes one last line, so that
// it does not bury what is true of this one.
func briefly(modelError []string) []string {
	isUsual := func(line string) bool { return line == measuredError || line == constantTimes }
	lines := slices.DeleteFunc(slices.Clone(modelError), isUsual)
	var last []string
	if slices.Contains(modelError, measuredError) {
		last = append(last, "usually within a factor of 1.5 on calibrated hardware")
	}
	if slices.Contains(modelError, constantTimes) {
		last = append(last, "tail latencies are optimistic")
	}
	if last != nil {
		lines = append(lines, strings.Join(last, "; ")+" (see the report)")
	}
	return lines
}

// ModelError says how far the simulator's predictions may be off for a filled scenario, whose files have been read: the
// measured error, and then whatever the hardware omits that adds to it. It returns nil without hardware.
func ModelError(s *scenario.Scenario) []string {
	h := s.Hardware
	if h == nil {
		return nil
	}
	isFlash := func(d hardware.Disk) bool { return d != hardware.Disk{} && d.Access < time.Millisecond }
	hasFlash := isFlash(h.Disk) || slices.ContainsFunc(h.Overrides, func(o hardware.Override) bool { return isFlash(o.Disk) })
	all := []string{measuredError}
	if !h.Disk.Spread.IsSet() && !h.CPU.Spread.IsSet() {
		all = append(all, constantTimes)
	}
	if hasFlash && !h.CPU.IsLimited() {
		all = append(all, "with an unlimited hardware.cpu, processors take no time, although they usually limit small requests on flash; see zeph sim calibrate")
	}
	isSkewed := func(w scenario.Workload) bool { return (w.Zipf != nil && *w.Zipf > 0) || w.Hot > 0 || w.Trace != "" }
	if h.Cache == 0 && (isSkewed(s.Workload) || slices.ContainsFunc(s.Workloads, isSkewed)) {
		all = append(all, "without hardware.cache, even the most popular objects are read from a disk every time")
	}
	return all
}

// modelError returns the ModelError of all points.
func (s *Summary) modelError() ([]string, error) {
	all := []string{}
	if s.Target != scenario.Sim {
		return all, nil
	}
	for _, p := range s.Points {
		text, err := os.ReadFile(p.Scenario)
		if err != nil {
			return nil, err
		}
		parsed, err := load(scenario.ParseStored, p.Scenario, text)
		if err != nil {
			return nil, err
		}
		for _, line := range ModelError(parsed) {
			if !slices.Contains(all, line) {
				all = append(all, line)
			}
		}
	}
	if s.Revision == 0 && len(all) > 0 {
		all[0] = "runs of release 0.4 have no seeks for writes, and p99 latencies that are often 3 to 6 times too low"
	}
	return all, nil
}
