package experiment

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/render"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

// NoHardware is the note for a simulation without hardware.
const NoHardware = "the scenario has no hardware, so data takes no time to move; add a line such as: hardware: {disk: hdd}"

// Notes names the inputs of a filled scenario that do not affect a run's measurements as they would in a real cluster.
func Notes(s *scenario.Scenario, target string, m *measure.Result) []string {
	var all []string
	note := func(applies bool, format string, args ...any) {
		if applies {
			all = append(all, fmt.Sprintf(format, args...))
		}
	}
	takes := func(verbs ...string) bool {
		return slices.ContainsFunc(s.Steps, func(step scenario.Step) bool { return slices.Contains(verbs, step.Do) })
	}
	var defaults scenario.Scenario
	defaults.Fill()

	sim, hardware := target == scenario.Sim, target == scenario.Sim && s.Hardware != nil
	note(sim && !hardware, NoHardware)
	note(hardware && s.LoadKeys() == nil, "without data or workload.size, objects have only a few bytes, so there is little to move or recover")
	note(hardware && s.Zones > 0, "cluster.zones: links between zones have latency, but no limit on their bandwidth")
	note(hardware && s.UsesKeys(), "authentication and encryption take no CPU time in the simulator")
	note(s.Swarm, "swarm: each seed has another cluster and workload, so a mean describes none of them")
	note(sim && s.MinLog != defaults.MinLog && !s.Swarm, "settings.osd_min_pg_log_entries exists only in the simulator")
	note(len(s.Faults) > 0, "faults: random faults stay within what the pools can survive, so they do not model failure rates; see zeph durability")
	note(s.End != "" && s.End != scenario.Healed, "end: %s happens after the measurements, so it affects only the verdict", s.End)
	note(takes("fill"), "fill makes disks report that they are full, but adds no data to move")
	note(takes("create"), "create: the workload does not use the new pool, so it stays empty")
	note(len(s.Pools) > 1 && len(s.Workloads) == 0 && s.Map == nil,
		"cluster.pools: the pools share the objects evenly, and the results combine them")
	note(m.IsRecoveryCut() && takes("kill", "stop", "pause", "cut") && !takes("out") && s.DownOut == defaults.DownOut,
		"OSDs are marked out after %v, a scenario's default for settings.mon_osd_down_out_interval; a real cluster waits one minute", s.DownOut)
	note(!sim && (s.Racks > 0 || s.Hosts < s.OSDs), "cluster.hosts and cluster.racks affect only placement, because a lab is one machine")
	note(!sim && s.LoadKeys() == nil, "without data or workload.size, a lab's clients read and write objects of 4 KiB")
	note(sim && takes("drop"), "drop: the simulator retransmits lost messages, but loss does not lower its bandwidth")
	note(m.Detection != nil && m.Detection.Undetected > 0,
		"an OSD restarted, or the run ended, before its crash was detected, so the time to detect it is a lower bound")
	note(!sim && s.Hardware != nil, "hardware: a lab measures this machine, whatever the file says")
	return slices.Concat(all, workloadNotes(s, m), m.Notes)
}

// loadNotes returns the Notes about a scenario's Workload, whose operations are in load.
func loadNotes(s *scenario.Scenario, m *measure.Result, load *measure.Load) (all []string) {
	note := func(applies bool, format string, args ...any) {
		if applies {
			all = append(all, fmt.Sprintf(format, args...))
		}
	}
	w := &s.Workload
	open, lanes := w.Arrivals != 0 || w.Trace != "", (w.Writers+w.Readers)*w.Lanes
	closed := s.IsExperiment() && !open && !s.IsIdle()
	latency := max(load.Reads.Mean, load.Writes.Mean)
	byRate := w.Rate > 0 && w.Think == 2*time.Second*time.Duration(lanes)/time.Duration(w.Rate)
	note(w.Rate > 0 && !byRate, "workload.rate has no effect, because think is set")
	note(closed && byRate && load.MilliOpsPerSecond() < 900*int64(w.Rate),
		"workload.rate was not reached, because each of the %s waits for its previous request; arrivals do not", render.Plural(lanes, "lane"))
	note(closed && !byRate && w.Think/2 > latency,
		"throughput is limited by the clients' pauses (workload.think), not by the cluster; to saturate it, set think: 0s and add lanes")
	hadOutage := m.Unavailable > 0 || hidesStall(load.Reads) || hidesStall(load.Writes)
	note(!open && !s.IsIdle() && hadOutage,
		"clients wait during an outage instead of sending more, so percentiles understate it; workload.arrivals avoids that")
	note(len(m.Marks) > 0 && m.Marks[0].At < m.Warmup, "a step is taken within workload.warmup, so the clients' results miss some or all of its effect")
	note(open && s.SetsZero("workload.rate"), "workload.rate 0 does not stop arrivals or a trace")
	note(!open && s.IsIdle() && (w.Size != nil || w.Reads != nil || w.Zipf != nil || w.Hot > 0),
		"the workload has no clients or a rate of 0, so its other keys have no effect")
	isExceeded := func(size int) bool { return w.Size != nil && size < w.Size.Largest() }
	note(s.Map == nil && s.Data != nil && slices.ContainsFunc(s.Data.Size.List, func(d scenario.WeightedSize) bool { return isExceeded(d.Bytes) }),
		"workload.size exceeds the size of some objects in data: a read returns only what is there, and a write enlarges the object")
	note(m.Map != nil && slices.ContainsFunc(m.Map.Pools, func(p measure.PoolData) bool { return isExceeded(p.ObjectSize) }),
		"workload.size exceeds the size of the objects in some pools, where a request covers one whole object instead")
	return all
}

// hidesStall reports whether some request waited for seconds, although the 99th percentile shows no sign of that.
func hidesStall(l measure.Latency) bool { return l.Max >= time.Second && l.Max > 10*l.P99 }

// maxNotes limits the notes of a study, because some depend on the seed.
const maxNotes = 24

// notes returns the Notes of all runs, after those about the study as a whole.
func (s *Summary) notes() ([]string, error) {
	all := s.mapNotes()
	if len(s.LaterBuilds) > 0 {
		all = append(all, fmt.Sprintf("the study was started by zeph %s, and seeds were added by %s. Their results may differ, "+
			"so the means can mix two behaviors; see the column build in %s, or repeat all seeds with another --out",
			s.build(), strings.Join(s.LaterBuilds, " and "), resultsFile))
	}
	for key, v := range s.Vary {
		if s.hasNoEffect(key) {
			all = append(all, fmt.Sprintf("%s had no effect: each seed measured the same for all its values", v.Key))
		}
	}
	var texts []string
	points := make(map[string][]int) // to which each text applies
	measured := 0
	var scenarios []*scenario.Scenario
	for i, p := range s.Points {
		if !slices.ContainsFunc(p.results, func(r finished) bool { return r.Measured != nil }) {
			continue
		}
		measured++
		text, err := os.ReadFile(p.Scenario)
		if err != nil {
			return nil, err
		}
		parsed, err := load(scenario.ParseStored, p.Scenario, text)
		if err != nil {
			return nil, err
		}
		scenarios = append(scenarios, parsed)
		for _, r := range p.results {
			if r.Measured == nil {
				continue
			}
			for _, note := range Notes(parsed, s.Target, r.Measured) {
				if points[note] == nil {
					texts = append(texts, note)
				}
				points[note] = slices.Compact(append(points[note], i))
			}
		}
	}
	if s.Target == scenario.Sim && CheckCPU(scenarios...) != nil { // a study of release 0.12 or older
		all = append(all, noCPUForErasure)
	}
	for _, text := range texts[:min(len(texts), maxNotes)] {
		switch at := points[text]; {
		case len(at) == measured:
		case len(at) == 1:
			text = fmt.Sprintf("with %s: %s", s.label(at[0]), text)
		default:
			text = fmt.Sprintf("with %s and %s: %s", s.label(at[0]), render.Plural(len(at)-1, "more point"), text)
		}
		all = append(all, text)
	}
	if len(texts) > maxNotes {
		all = append(all, fmt.Sprintf("%d more are left out; zeph sim run prints all notes of a run", len(texts)-maxNotes))
	}
	return all, nil
}

// hasNoEffect reports whether a varied key changes no measurement, in a study whose runs have all been executed.
func (s *Summary) hasNoEffect(key int) bool {
	if len(s.Vary[key].Values) < 2 || s.Finished < s.Runs {
		return false
	}
	same := func(a, b finished) bool {
		return a.Measured != nil && a.Verdict == b.Verdict && slices.Equal(a.cells(), b.cells()) &&
			slices.Equal(a.detectionCells(), b.detectionCells()) && slices.Equal(a.electionCells(), b.electionCells()) &&
			maps.Equal(a.policyValues(), b.policyValues())
	}
	for i, p := range s.Points {
		if s.choices(i)[key] > 0 && !slices.EqualFunc(p.results, s.Points[s.withFirstValue(i, key)].results, same) {
			return false
		}
	}
	return true
}
