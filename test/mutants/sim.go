package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// simRecord records how the simulator detects a mutant.
type simRecord struct {
	scenario string        // a file in scenarioDir; empty if the simulator does not detect the mutant
	seed     uint64        // first seed that exposes the mutant
	took     time.Duration // CPU time to search from seed 1 to the exposing seed, as last measured
	checker  string        // description of the first violation found
}

// scenarioDir holds the scenarios that expose mutants.
const scenarioDir = "internal/sim/testdata/mutants"

// Limits on the search for a seed that exposes a mutant. maxTime is CPU time, so that other load on the machine does
// not affect it.
const (
	maxSeeds = 1000
	maxTime  = time.Minute
)

// parseSimRecord parses a record, such as "leases 12 1.5s not linearizable (I1, I5)".
func parseSimRecord(text string) (simRecord, error) {
	words := strings.SplitN(text, " ", 4)
	if len(words) == 4 {
		seed, errSeed := strconv.ParseUint(words[1], 10, 64)
		took, errTook := time.ParseDuration(words[2])
		if errSeed == nil && errTook == nil {
			return simRecord{words[0], seed, took, words[3]}, nil
		}
	}
	return simRecord{}, fmt.Errorf("sim %s: expected a scenario, a seed, a duration and a violation", text)
}

func (p simRecord) String() string {
	return fmt.Sprintf("%s %d %v %s", p.scenario, p.seed, p.took, p.checker)
}

// found is the result of a search, as test/hunt prints it.
type found struct {
	Seed  uint64
	Judge string
	Text  string
	Runs  int
	took  time.Duration
}

// search simulates seeds until there is a violation, or until the CPU time is used up. If the mutant causes an infinite
// loop, search stops it and returns an error.
func (v variant) search(ctx context.Context, mix string, first, last uint64) (f found, err error) {
	program, err := v.simulator(ctx)
	if err != nil {
		return f, err
	}
	ctx, stop := context.WithTimeout(ctx, 8*maxTime)
	defer stop()
	cmd := v.command(ctx, ".", program, "-scenario", filepath.Join(scenarioDir, mix+".yaml"),
		"-seeds", fmt.Sprintf("%d-%d", first, last), "-limit", maxTime.String())
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		return f, fmt.Errorf("seeds %d-%d of %s: %w\n%s", first, last, mix, err, errs.String())
	}
	err = json.Unmarshal(out.Bytes(), &f)
	f.took = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return f, err
}

// simulated is the result of simulating a mutant.
type simulated struct {
	found
	err error
}

// simulate searches for a seed that exposes the mutant. If known is set, it first tries the recorded seed, and searches
// from seed 1 only if that seed no longer exposes the mutant.
func (m *mutant) simulate(ctx context.Context, v variant, known bool) (s simulated) {
	if known {
		s.found, s.err = v.search(ctx, m.sim.scenario, m.sim.seed, m.sim.seed)
	}
	if !known || (s.err == nil && s.Judge == "") {
		s.found, s.err = v.search(ctx, m.sim.scenario, 1, maxSeeds)
	}
	if s.err == nil && s.Judge == "" {
		s.err = fmt.Errorf("no violation in %d runs of %s in %v", s.Runs, m.sim.scenario, s.took.Round(time.Second))
	}
	return s
}
