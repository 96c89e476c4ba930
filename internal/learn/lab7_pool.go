package learn

import (
	"fmt"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
)

const poolFile = "pool.yaml"

// The cheapest pool that survives every failure of lab 7 is 5+2: it needs two parity shards, and one of the eight hosts
// must stay free as a spare.
const cheapestK, cheapestSize = 5, 7

// starterReplicas is the size of the pool that students get, which already survives every failure.
const starterReplicas = 3

// poolFailure is a failure that the student's pool must survive in lab 7.
type poolFailure struct {
	claim string
	steps string // a YAML list
	why   func(*scenario.Scenario) string
	try   string
}

var poolFailures = []poolFailure{
	{
		claim: "acknowledged writes survive the loss of two disks",
		steps: "[{at: 2s, do: lose, on: 2 of pg 1.0}]",
		why: func(s *scenario.Scenario) string {
			return fmt.Sprintf("Of %s, %d survived, and a read needs %d.", copiesText(s), max(0, s.Size-2), max(1, s.K))
		},
		try: "How many shards or replicas does the pool need on top of those required for a read?",
	},
	{
		claim: "clients are served while one host is down",
		steps: "[{at: 1s, do: kill, on: 1 of pg 1.0}, {at: 5s, do: check, that: all pgs active}]",
		why: func(s *scenario.Scenario) string {
			return fmt.Sprintf("Of %s, %d stayed available, and min_size is %d.", copiesText(s), s.Size-1, s.MinSize)
		},
		try: "A PG serves clients only while at least min_size of its OSDs are up.",
	},
	{
		claim: "the pool heals itself if a host stays down",
		steps: "[{at: 1s, do: kill, on: 1 of pg 1.0}, {at: 11s, do: check, that: all pgs clean}]",
		why: func(s *scenario.Scenario) string {
			if s.Size == 1 {
				return "The only replica was on the dead host, so there is nothing to rebuild it from."
			}
			return fmt.Sprintf("The pool has %s, each on its own host, and %d hosts are left.", copiesText(s), s.Hosts-1)
		},
		try: "Which host can take over the dead host's data?",
	},
	{
		claim: "acknowledged writes survive the loss of a disk while two hosts are down",
		steps: "[{at: 1s, do: kill, on: 2 of pg 1.0, for: 4500ms}, {at: 5s, do: lose, on: primary of pg 1.0}]",
		why: func(s *scenario.Scenario) string {
			return fmt.Sprintf("With min_size %d, a write is acknowledged once it is on %s, and a read needs %d.",
				s.MinSize, units.CountText(s.MinSize, "disk"), max(1, s.K))
		},
		try: "Clients should wait rather than write with no redundancy to spare. Which setting controls that?",
	},
}

// checkPool checks lab 7. The student's pool must survive each of poolFailures, and be the cheapest one that does.
func checkPool(j *grading) error {
	mine := func(s *scenario.Scenario) { s.K, s.Size, s.MinSize = 0, 0, 0 }
	f, err := j.readScenario(poolFile, "k, size and min_size", mine)
	if err != nil {
		return err
	}
	var plans []*scenario.Scenario
	for _, failure := range poolFailures {
		given, err := scenario.Parse(poolFile, []byte("steps: "+failure.steps))
		if err != nil {
			return err
		}
		plan := *f.Scenario
		plan.Steps, plan.Heal = given.Steps, 15
		plan.Seconds = int(plan.Steps[len(plan.Steps)-1].At.Seconds()) + 2
		plans = append(plans, &plan)
	}
	reports, err := j.simulate(plans...)
	if err != nil {
		return err
	}
	for i, failure := range poolFailures {
		j.add(failure.check(plans[i], reports[i*len(j.Seeds):][:len(j.Seeds)]))
	}
	j.add(checkCost(f.Scenario))
	switch k := max(1, f.K); {
	case f.Size >= starterReplicas*k:
		j.withhold("the pool is no cheaper than the one that you were given", j.lab.ScenarioGroups()...)
	case f.Size*cheapestK < cheapestSize*k:
		j.withhold("no pool that is this cheap can be safe", "cost")
	}
	if f.Size <= 2 {
		j.withhold("the pool has no third disk to lose", "disk-and-two-hosts")
	}
	return nil
}

// check checks that the pool survived the failure in every run.
func (f *poolFailure) check(s *scenario.Scenario, runs []*sim.Report) Claim {
	c := Claim{File: poolFile, Text: f.claim, Result: Holds, Runs: len(runs)}
	for _, r := range runs {
		if r.OK && len(r.Lost)+len(r.Unchecked) == 0 {
			continue
		}
		if c.Seeds = append(c.Seeds, r.Seed); len(c.Seeds) == 1 {
			c.Result, c.Why, c.Try = DoesNotHold, f.why(s), f.try
			c.tell(r, s, retell(r))
		}
	}
	return c
}

// checkCost checks that the student's pool uses the least space of all pools that survive the failures.
func checkCost(s *scenario.Scenario) Claim {
	k := max(1, s.K)
	c := Claim{File: poolFile, Text: "no safe pool uses less space", Result: Holds,
		Value: fmt.Sprintf("with %s, 100 TB of data takes %d TB of disk", copiesText(s), 100*s.Size/k)}
	if s.Size*cheapestK <= cheapestSize*k {
		return c
	}
	c.Result, c.Why = DoesNotHold, "A cheaper pool survives all of these failures."
	c.Try = "The cost is (k+m)/k. What is the smallest m that is safe, and how large can k then be with these hosts?"
	if s.K == 0 {
		c.Try = "Each replica costs as much as the data itself. Try an erasure code: set k, and set size to k+m."
	}
	return c
}

// copiesText describes the pool's redundancy, such as "3 replicas" or "4+2 shards".
func copiesText(s *scenario.Scenario) string {
	if s.K == 0 {
		return units.CountText(s.Size, "replica")
	}
	return fmt.Sprintf("%d+%d shards", s.K, s.Size-s.K)
}
