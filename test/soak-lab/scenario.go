package main

import (
	"math/rand/v2"
	"time"

	"zeph/internal/sim/scenario"
)

const (
	osds     = 6
	healTime = 2 * time.Minute // time allowed to become healthy after the last fault
)

// drawScenario generates a scenario of sequential faults that all start within the given duration.
func drawScenario(seed uint64, long time.Duration, pgs int) *scenario.Scenario {
	s := &scenario.Scenario{
		Name: "soak-lab", Mons: 3, OSDs: osds, Hosts: 3, Racks: 2, PGs: pgs, DownOut: 5 * time.Second, Heal: int(healTime / time.Second),
		Workload: scenario.Workload{
			Writers: 4, Readers: 4, Lanes: 4, Objects: 40, Think: 300 * time.Millisecond,
			// Keep appends at 0.1% to limit the size of the history: each recorded read of an object lists all earlier
			// appends to that object.
			Append: 10,
		},
	}
	r := rand.New(rand.NewPCG(seed, 1))
	var at time.Duration
	for at < long {
		fault := drawFault(r)
		fault.At = at
		at += between(r, 50*time.Millisecond, 9*time.Second)
		// Undo the fault in a separate step rather than with the scenario's `for` key, so that the undo finishes before
		// the next fault starts.
		s.Steps = append(s.Steps, fault, scenario.Step{At: at, Do: scenario.VerbNamed(fault.Do).Undo, On: fault.On})
		at += between(r, 200*time.Millisecond, 3*time.Second)
	}
	s.Seconds = int(at/time.Second) + 1
	// Check health and OSD states explicitly, because the runner's final check is too weak: it marks all OSDs in and
	// then requires only that the PGs are clean.
	s.Steps = append(s.Steps, scenario.Step{Do: "wait", When: &scenario.Condition{Of: "health", Is: "ok"}, Within: healTime})
	for id := range osds {
		s.Steps = append(s.Steps, scenario.Step{Do: "check", That: &scenario.Condition{Of: "osd", OSD: id, Is: "in"}})
	}
	return s
}

// drawFault returns a step that injects a fault into all daemons, one monitor, or one or two OSDs.
func drawFault(r *rand.Rand) scenario.Step {
	var on scenario.Selectors
	switch r.IntN(10) {
	case 0:
		on = scenario.Selectors{{Kind: scenario.AllMons}, {Kind: scenario.AllOSDs}}
	case 1, 2:
		on = scenario.Selectors{{Kind: scenario.OneMon, Name: []string{"a", "b", "c"}[r.IntN(3)]}}
	default:
		first := r.IntN(osds)
		on = scenario.Selectors{{Kind: scenario.OneOSD, N: first}}
		if r.IntN(2) == 0 {
			on = append(on, scenario.Selector{Kind: scenario.OneOSD, N: (first + 1 + r.IntN(osds-1)) % osds})
		}
	}
	verb := []string{"kill", "kill", "pause", "stop", "out"}[r.IntN(5)]
	switch {
	case on.Has(scenario.AllOSDs), on.Has(scenario.OneMon) && verb == "out":
		verb = "kill"
	case verb == "out":
		on = on[:1]
	}
	return scenario.Step{Do: verb, On: on}
}

// between picks a random duration in whole milliseconds.
func between(r *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(r.Int64N(int64(most-least)))).Truncate(time.Millisecond)
}
